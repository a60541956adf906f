using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Roles;
using Orchestrator.Control.Secrets;
using Orchestrator.Control.Store;
using Yarp.ReverseProxy.Forwarder;

namespace Orchestrator.Control.Hosting;

/// <summary>
/// Forwards whole calls to the leader, including streams, so that clients and agents can use any server.
/// </summary>
internal sealed class LeaderForwarding(
    ReplicatedStore store, ServerClients clients, ForwardedCalls calls, IHttpForwarder forwarder, ILogger logger)
{
    /// <summary>
    /// With the value "stale" in this header, a follower answers from its own state. So users can look at a cluster
    /// that has no leader.
    /// </summary>
    public const string ConsistencyHeader = "x-orc-consistency";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(25);
    private static readonly ForwarderRequestConfig s_request = new()
    {
        Version = new Version(2, 0), VersionPolicy = HttpVersionPolicy.RequestVersionExact, ActivityTimeout = TimeSpan.FromDays(1),
    };

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var caller = Caller.Of(context);
        if (!BelongsToLeader(context, caller) || (caller.IsForwarded && UnlockedServers.Answer(context.Request.Path)))
        {
            await next(context);
            return;
        }
        for (var waited = TimeSpan.Zero; waited < ForwardedCalls.Patience; waited += s_pause)
        {
            if (store.IsLeader)
            {
                await next(context);
                return;
            }
            // A call is forwarded only once. Otherwise two servers that take each other for the leader would forward it
            // to each other for ever.
            if (caller.IsForwarded)
                break;
            if (LeaderAddressOf(store) is { } address)
            {
                await ForwardAsync(context, caller, address);
                return;
            }
            await Task.Delay(s_pause, context.RequestAborted);
        }
        await GrpcRefusal.WriteAsync(context.Response, StatusCode.Unavailable, NoLeader());
    }

    private static bool BelongsToLeader(HttpContext context, Caller caller) =>
        MethodTable.Find(context.Request.Path.Value ?? "") is var row && row.IsForPeople && caller.Role is null
        || (row.AtLeader && !caller.AcceptsStale);

    public static string? LeaderAddressOf(ReplicatedStore store)
    {
        var raftAddress = store.LeaderRaftAddress;
        return raftAddress is null ? null : store.State.Cluster?.Servers.FirstOrDefault(s => s.RaftAddress == raftAddress)?.ApiAddress;
    }

    private string NoLeader() => store.IsLeader || store.LeaderRaftAddress is null
        ? $"no leader: this server cannot reach a majority of the {store.Members.Count} servers"
        : $"no leader: the server at {store.LeaderRaftAddress} was elected, but this server does not know its address "
            + "for clients yet; try again";

    private async Task ForwardAsync(HttpContext context, Caller caller, string address)
    {
        Task<ForwarderError> SendAsync(CancellationToken end) => forwarder.SendAsync(
            context, "http://orchestrator/", clients.For(address, context.Request.Path.Value), s_request,
            new CallerTransformer(caller), end).AsTask();
        var error = await calls.RunAsync(address, () => context.Response.HasStarted, SendAsync);
        if (error == ForwarderError.None || context.RequestAborted.IsCancellationRequested)
            return;
        var reason = context.GetForwarderErrorFeature()?.Exception?.Message ?? error.ToString();
        logger.LogDebug("forwarding {Path} to {Leader} failed: {Reason}", context.Request.Path, address, reason);
        if (context.Response.HasStarted)
            return;
        context.Response.Clear();
        await GrpcRefusal.WriteAsync(context.Response, StatusCode.Unavailable, $"no leader: {address} does not answer");
    }

    private sealed class CallerTransformer(Caller caller) : HttpTransformer
    {
        public override async ValueTask TransformRequestAsync(
            HttpContext context, HttpRequestMessage request, string destinationPrefix, CancellationToken cancellation)
        {
            await base.TransformRequestAsync(context, request, destinationPrefix, cancellation);
            foreach (var (name, value) in caller.ToHeaders())
            {
                request.Headers.Remove(name);
                request.Headers.Add(name, value);
            }
        }
    }
}
