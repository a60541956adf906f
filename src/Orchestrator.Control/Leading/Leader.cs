using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Leading;

/// <summary>
/// Starts the tasks that only the leader runs when this server becomes the leader, and stops them when it loses the
/// leadership.
/// </summary>
/// <param name="settings">The parts of this server.</param>
/// <param name="subjects">Each one adds its loops to the work of a new leadership.</param>
internal sealed class Leader(LeaderSettings settings, IReadOnlyList<Action<LeaderWork>> subjects)
{
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromMilliseconds(200), s_takeover = TimeSpan.FromSeconds(3);
    private readonly ILogger _logger = settings.Loggers.CreateLogger("leader");
    private volatile TaskCompletionSource<LeaderWork> _work = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The tasks of the leader, or null if this server is not the leader.</summary>
    public LeaderWork? Current => _work.Task is { IsCompletedSuccessfully: true, Result: { Lost.IsCancellationRequested: false } work } ? work : null;

    /// <summary>
    /// Returns the tasks of the leader. If this server has just been elected, it waits until they have started.
    /// </summary>
    /// <exception cref="NotLeaderException">This server does not lead.</exception>
    public async Task<LeaderWork> CurrentAsync(CancellationToken cancellation)
    {
        try
        {
            return await _work.Task.WaitAsync(s_takeover, cancellation);
        }
        catch (TimeoutException)
        {
            throw new NotLeaderException(settings.Store.LeaderRaftAddress);
        }
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var leadership = await settings.Store.WaitForLeadershipAsync(cancellation);
            using var until = CancellationTokenSource.CreateLinkedTokenSource(cancellation, leadership.Lost);
            try
            {
                await LeadAsync(leadership, until);
            }
            catch (Exception e) when (e is OperationCanceledException or NotLeaderException && !cancellation.IsCancellationRequested)
            {
                _logger.LogInformation("the leader's tasks of term {Term} are stopped", leadership.Term);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                _logger.LogError(
                    e,
                    "this server leads the cluster, and a vital loop failed (term {Term}); all loops start again",
                    leadership.Term);
            }
            await Task.Delay(s_pauseAfterFailure, settings.Time, cancellation);
        }
    }

    private async Task LeadAsync(Leadership leadership, CancellationTokenSource until)
    {
        var work = new LeaderWork(settings, leadership, until.Token);
        foreach (var addTo in subjects)
            addTo(work);
        _work.TrySetResult(work);
        try
        {
            await work.RunAsync(until.Token);
        }
        finally
        {
            _work = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await until.CancelAsync();
        }
    }
}
