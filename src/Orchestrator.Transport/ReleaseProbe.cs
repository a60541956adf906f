using System.Runtime.ExceptionServices;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Transport;

/// <summary>
/// Tells release 0.7.0 from older ones, because none of them names its release in an answer. An older one would ignore
/// parts of a request, so the probe comes before each call that can change something. It runs until it has passed once.
/// </summary>
public sealed class ReleaseProbe
{
    private const string SessionPath = "/orchestrator.v1.Dispatcher/Session";

    private readonly string _subject;
    private readonly Func<CallInvoker, CancellationToken, Task<bool>> _isTooOld;
    private volatile bool _hasPassed;

    private ReleaseProbe(string subject, Func<CallInvoker, CancellationToken, Task<bool>> isTooOld) =>
        (_subject, _isTooOld) = (subject, isTooOld);

    private string? OnlyPath { get; init; }

    private bool Greets { get; init; }

    /// <summary>For the calls of a user to a cluster. Its level shows whether all servers are new enough.</summary>
    public static ReleaseProbe ForUser() => new("a server of this cluster", async (servers, stop) =>
        (await new Api.ApiClient(servers).GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: stop))
        .FormatLevel < ReleaseWindow.OldestLevel)
    {
        Greets = true,
    };

    /// <summary>
    /// For the session of an agent. Release 0.7.0 has added no method for agents, so the agent calls one for users. A
    /// server that knows it refuses the agent's role, and an older one refuses the name.
    /// </summary>
    public static ReleaseProbe ForAgent() => new("the server", (servers, stop) =>
        LacksAsync(new Api.ApiClient(servers).ForecastLossAsync(new ForecastLossRequest(), cancellationToken: stop)))
    {
        Greets = true, OnlyPath = SessionPath,
    };

    /// <summary>For the calls to the socket of an agent. A dry run that names nothing has no effect.</summary>
    public static ReleaseProbe ForEngine() => new("the agent of this machine", (agent, stop) => LacksAsync(
        new LocalDryRuns.LocalDryRunsClient(agent).RemoveAsync(new LocalRemovals(), cancellationToken: stop)));

    internal bool IsDue(string path) => !_hasPassed && (OnlyPath ?? path) == path;

    internal void Pass() => _hasPassed = true;

    /// <summary>Returns the refusal of the other side, or null.</summary>
    /// <param name="handler">Sends over the connection of the call, and passes the probe if an answer names a release.
    /// </param>
    /// <param name="stop">Ends the probe.</param>
    internal async Task<string?> RunAsync(HttpMessageHandler handler, CancellationToken stop)
    {
        using var channel = GrpcChannel.ForAddress("http://probe", new GrpcChannelOptions { HttpHandler = handler });
        try
        {
            // Each server answers this call from its memory, so a server that names its release gets no other one.
            if (Greets)
                await new Joining.JoiningClient(channel)
                    .GetAuthorityAsync(new GetAuthorityRequest(), cancellationToken: stop);
            if (!_hasPassed && await _isTooOld(channel.CreateCallInvoker(), stop))
                return ReleaseWindow.RefuseCalled(_subject);
            Pass();
        }
        catch (RpcException e)
        {
            stop.ThrowIfCancellationRequested();
            // A broken connection fails the call as it would without a probe. Any other failure, such as an expired
            // token, is explained by the answer to the call itself.
            if (e.Status.DebugException is { } cause)
                ExceptionDispatchInfo.Throw(cause);
        }
        return null;
    }

    private static async Task<bool> LacksAsync<T>(AsyncUnaryCall<T> call)
    {
        using (call)
            try
            {
                await call;
                return false;
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied)
            {
                return CallFailures.IsUnknownMethod(e);
            }
    }
}
