using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Agent.Replicas;

/// <summary>Reports the ports on which a running replica listens, and ends its wait for them.</summary>
/// <param name="update">Changes the observed state of the replica in one step, and returns the result.</param>
internal sealed class PortWatch(
    IReplicaMachine machine, Assignment replica, Func<Func<Observed, Observed>, Observed> update, TimeProvider time)
{
    private long? _listensSinceMs;

    public async Task RunAsync(CancellationToken stop)
    {
        var (named, began) = (EntryPorts.TcpOf(replica.Spec).ToHashSet(), time.GetTimestamp());
        while (Look(named, (long)time.GetElapsedTime(began).TotalMilliseconds) is { } pauseMs)
            await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), time, stop);
    }

    /// <returns>The time until the next look, or null if the watch is over.</returns>
    private long? Look(HashSet<int> named, long ageMs)
    {
        var (open, nowMs) = (machine.ListOpenPorts(replica.ReplicaId), time.GetUtcNow().ToUnixTimeMilliseconds());
        var hasBegun = named.Count > 0 ? PortReports.HasBegun(replica.Spec, replica.AwaitedPorts, open ?? [])
            : PortReports.HasBegunWithin(replica, open ?? [], ageMs);
        _listensSinceMs ??= hasBegun ? ageMs : null;
        var listeningMs = ageMs - (_listensSinceMs ?? ageMs);
        var observed = update(known => PortReports.After(known, named, open, ageMs, nowMs, listeningMs));
        return open is null || observed.State != ReplicaState.Running ? null
            : PortReports.PauseMs(observed, named, ageMs);
    }
}
