using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Store;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>Keeps the users of a drill from taking it for the real cluster.</summary>
internal static class Drills
{
    /// <param name="action">Such as "makes no backups".</param>
    /// <exception cref="Grpc.Core.RpcException">The cluster is a drill.</exception>
    public static void Refuse(ClusterState state, string action)
    {
        if (state.Cluster is { IsDrill: true })
            throw Refusals.Precondition($"this cluster is a drill, so it {action}");
    }

    public static Task MarkAsync(ReplicatedStore store, HttpContext context, RequestDelegate next)
    {
        if (store.State.Cluster is { IsDrill: true })
            context.Response.Headers[ProtocolHandler.DrillHeader] = "1";
        return next(context);
    }
}
