using Orchestrator.Control.Leading;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Control.Volumes;

/// <summary>Waits until the standby of a group has a snapshot with all that has been written so far. That one also
/// survives the loss of the owner.</summary>
internal sealed class FreshSnapshot(LeaderWork work, StandbyGroup group)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20), Timeout = TimeSpan.FromSeconds(10);

    /// <returns>Null if the standby lags.</returns>
    public async Task<string?> AwaitAsync(CancellationToken cancellation)
    {
        var (time, sinceMs) = (work.Settings.Time, work.Clock.ClusterMs);
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < Timeout;)
        {
            if (work.Sessions.Standbys().FindSnapshot(group, sinceMs) is { } snapshot)
                return snapshot;
            foreach (var (service, _) in group.Members)
                work.Get<SnapshotRequests>().Ask(service.Id.Split('@')[0]);
            await Task.Delay(Pause, time, cancellation);
        }
        return null;
    }
}
