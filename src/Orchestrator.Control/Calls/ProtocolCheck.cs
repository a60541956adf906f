using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model.Upgrading;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>
/// Refuses clients, agents and servers of a release that is too old, and names the one to install.
/// </summary>
internal static class ProtocolCheck
{
    public static Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        context.Response.Headers[ReleaseHeader.Name] = ReleaseWindow.Own;
        return ReleaseWindow.RefuseCaller(ReleaseHeader.Read(name => context.Request.Headers[name])) is { } refusal
            ? GrpcRefusal.WriteAsync(context.Response, StatusCode.FailedPrecondition, refusal)
            : next(context);
    }
}
