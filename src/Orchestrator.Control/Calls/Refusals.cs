using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Checks;

namespace Orchestrator.Control.Calls;

/// <summary>
/// Creates the errors with which the API refuses calls. Each has a gRPC status and a sentence for people.
/// </summary>
internal static class Refusals
{
    public static RpcException Invalid(string sentence) => new(new Status(StatusCode.InvalidArgument, sentence));

    public static RpcException NotFound(string sentence) => new(new Status(StatusCode.NotFound, sentence));

    public static RpcException Precondition(string sentence) => new(new Status(StatusCode.FailedPrecondition, sentence));

    public static RpcException Unavailable(string sentence) => new(new Status(StatusCode.Unavailable, sentence));

    public static RpcException Denied(string sentence) => new(new Status(StatusCode.PermissionDenied, sentence));

    public static RpcException Unauthenticated(string sentence) =>
        new(new Status(StatusCode.Unauthenticated, sentence));

    public static RpcException TooMany(string sentence) => new(new Status(StatusCode.ResourceExhausted, sentence));

    public static RpcException Of(Refusal refusal) =>
        new RpcException(new Status(CodeOf(refusal.Kind), refusal.Message), RiskTrailer.Create(refusal.Risks));

    private static StatusCode CodeOf(RefusalKind kind) => kind switch
    {
        RefusalKind.NotFound => StatusCode.NotFound,
        RefusalKind.Conflict => StatusCode.Aborted,
        RefusalKind.Invalid => StatusCode.InvalidArgument,
        RefusalKind.Forbidden => StatusCode.PermissionDenied,
        RefusalKind.StaleTerm => StatusCode.Unavailable,
        _ => StatusCode.FailedPrecondition,
    };
}
