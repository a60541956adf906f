using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>
/// Refuses clients, agents and servers of a release that cannot work with this one, and says what to do.
/// </summary>
internal static class ProtocolCheck
{
    public static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        context.Response.Headers[ProtocolRange.Header] = ProtocolRange.Own.ToString();
        var caller = ProtocolRange.Parse(context.Request.Headers[ProtocolRange.Header]);
        return ProtocolRange.Refusal(caller, ProtocolRange.Own) is { } refusal
            ? GrpcRefusal.WriteAsync(context.Response, StatusCode.FailedPrecondition, refusal)
            : next(context);
    }
}
