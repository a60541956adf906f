using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Model.Checks;

namespace Orchestrator.Web.HttpApi;

/// <summary>A refusal, with its HTTP status and the name of its gRPC status.</summary>
internal sealed class ApiException(int httpStatus, StatusCode code, string message) : Exception(message)
{
    public int HttpStatus => httpStatus;

    /// <summary>The ids that the field `accept` needs to let the request pass.</summary>
    private string[] Risks { get; init; } = [];

    public JsonObject ToJson()
    {
        var json = new JsonObject
        {
            ["code"] = JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString()), ["message"] = Message,
        };
        if (Risks.Length > 0)
            json["risks"] = new JsonArray([.. Risks.Select(id => (JsonNode)id)]);
        return json;
    }

    public static ApiException Invalid(string message, int httpStatus = 400) =>
        new(httpStatus, StatusCode.InvalidArgument, message);

    /// <summary>Returns null for an exception that is no refusal.</summary>
    public static ApiException? From(Exception e) => e switch
    {
        ApiException refusal => refusal,
        RpcException { Status.DebugException: not null } =>
            new(503, StatusCode.Unavailable, "the connection to the cluster's leader has ended; try again"),
        RpcException refusal => new(HttpStatusOf(refusal.StatusCode), refusal.StatusCode, refusal.Status.Detail)
        {
            Risks = RiskTrailer.Read(refusal),
        },
        Microsoft.AspNetCore.Http.BadHttpRequestException bad => Invalid(bad.Message, bad.StatusCode),
        _ => null,
    };

    private static int HttpStatusOf(StatusCode code) => code switch
    {
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange => 400,
        StatusCode.Unauthenticated => 401,
        StatusCode.PermissionDenied => 403,
        StatusCode.NotFound => 404,
        StatusCode.Aborted or StatusCode.AlreadyExists => 409,
        StatusCode.ResourceExhausted => 429,
        StatusCode.Unimplemented => 501,
        StatusCode.Unavailable or StatusCode.Cancelled => 503,
        StatusCode.DeadlineExceeded => 504,
        _ => 500,
    };
}
