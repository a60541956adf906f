using System.Text;
using Grpc.Core;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Http2;

/// <summary>Turns a response of the node into a gRPC status, with the code that clients give to its HTTP status.
/// </summary>
internal static class GrpcRefusal
{
    private const int MessageMax = 200;

    public static OwnAnswer Of(OwnAnswer answer) => new(
        200, [], HeaderEdit.Set("content-type", "application/grpc"),
        HeaderEdit.Set("grpc-status", $"{(int)CodeOf(answer.Status)}"),
        HeaderEdit.Set("grpc-message", Uri.EscapeDataString(MessageOf(answer))));

    private static string MessageOf(OwnAnswer answer) => answer.Body.Length is 0 or > MessageMax
        ? $"HTTP status {answer.Status}" : Encoding.UTF8.GetString(answer.Body).Trim();

    private static StatusCode CodeOf(int status) => status switch
    {
        400 => StatusCode.Internal,
        401 => StatusCode.Unauthenticated,
        403 => StatusCode.PermissionDenied,
        404 => StatusCode.Unimplemented,
        413 or 431 => StatusCode.ResourceExhausted,
        429 or 502 or 503 or 504 => StatusCode.Unavailable,
        _ => StatusCode.Unknown,
    };
}
