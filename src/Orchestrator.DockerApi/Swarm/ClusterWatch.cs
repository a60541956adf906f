using Grpc.Core;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Adds the changes of the cluster to this machine's events, for as long as there is a token. It does not wait
/// for a listener, because clients also ask for the events of the past.</summary>
/// <param name="connect">Returns null while there is no token.</param>
/// <param name="moveOn">Makes the next call try another server.</param>
internal sealed class ClusterWatch(Func<CallInvoker?> connect, Action moveOn, EventFeed events) : IAsyncDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private TaskCompletionSource _began = new();
    private CallInvoker? _refused;

    /// <summary>Begins to watch if there is a new token, and waits briefly so that no change is missed.</summary>
    public async Task EnsureAsync()
    {
        lock (_lock)
            if (_running.IsCompleted && connect() is { } servers && servers != _refused)
                _running = RunAsync(_began = new(TaskCreationOptions.RunContinuationsAsynchronously));
        Task first = Task.WhenAny(_began.Task, _running);
        await first.WaitAsync(s_pause).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync(TaskCompletionSource began)
    {
        var changes = new SwarmChanges();
        // A refused token is not tried again, because each refusal is written to the audit trail.
        while (connect() is { } servers && servers != _refused)
            try
            {
                await FollowAsync(servers, changes, began);
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied)
            {
                _refused = servers;
            }
            catch (Exception e) when (e is RpcException or ObjectDisposedException)
            {
                moveOn();
                await Task.Delay(s_pause, _stop.Token);
            }
    }

    private async Task FollowAsync(CallInvoker servers, SwarmChanges changes, TaskCompletionSource began)
    {
        using var call = new Api.ApiClient(servers).WatchCluster(new(), cancellationToken: _stop.Token);
        for (var isFirst = true; await call.ResponseStream.MoveNext() && connect() == servers; isFirst = false)
        {
            changes.Follow(call.ResponseStream.Current, isFirst).ForEach(events.Tell);
            began.TrySetResult();
        }
    }
}
