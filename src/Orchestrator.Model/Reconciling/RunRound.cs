using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Reconciles one run of a job until it has ended.</summary>
internal sealed class RunRound(Round round, Service run)
{
    private readonly List<Replica> _live = [.. round.State.ReplicasOf(run.Id).All.Where(r => r.IsLive())];

    public void Run()
    {
        if (run.IsEndedRun())
            return;
        if (Outcome(round.State, run) is { } outcome)
        {
            ShutAll();
            round.Do(new() { FinishRun = outcome });
        }
        else if (run.Run.State == RunState.RunStopping)
            ShutAll();
        // With "overlap: replace", a run waits until the earlier run has ended. A run that has begun is not delayed
        // again, even if a lost node returns with a replica of the earlier run.
        else if (_live.Count > 0 || !(WaitsForAnother() || IsQueued()))
            new ServiceRound(round, run, round.State.ReplicasOf(run.Id)).Run();
    }

    /// <summary>Returns how the run ended, or null if a replica still runs or has yet to start.</summary>
    public static FinishRun? Outcome(ClusterState state, Service run)
    {
        var (replicas, asked, isStopping) = (state.ReplicasOf(run.Id), AskedSlots.Of(state, run), run.Run.State == RunState.RunStopping);
        // A replica without a node has yet to start, so the run has not ended. But if the run is being stopped, this
        // replica never starts, so ignore it.
        if (replicas.All.Any(r => GoesOn(state, r) || (r.IsLive() && !r.IsPlaced() && !isStopping && asked.Contains(r.Slot))))
            return null;
        if (isStopping)
            return new() { RunId = run.Id, State = RunState.RunStopped };
        if (asked.Count == 0)
            return new() { RunId = run.Id, State = RunState.RunFailed, Message = "no node may run it" };
        var last = asked.All.Select(slot => replicas.Slot(slot).Newest).ToList();
        if (last.Exists(r => r is null || RestartRule.After(r, run.Spec.Restart).Restart))
            return null;
        return last.Find(r => r!.State() != ReplicaState.Complete) is { } failed
            ? new() { RunId = run.Id, State = RunState.RunFailed, Message = RestartRule.Reason(failed), ExitCode = failed.Observed.ExitCode }
            : new() { RunId = run.Id, State = RunState.RunSucceeded };
    }

    private void ShutAll()
    {
        foreach (var replica in _live)
            if (replica.IsPlaced() && !GoesOn(round.State, replica))
                round.Orphan(replica);
            else if (replica.Desired == DesiredState.DesiredRunning)
                round.Shut(replica);
    }

    // Returns whether this run replaces an earlier one (<c>overlap: replace</c>) that has not ended yet.
    private bool WaitsForAnother() =>
        round.State.Services.GetValueOrDefault(run.Run.ServiceId) is { Spec.Job.Cron.Overlap: Overlap.Replace } job
        && job.Runs.Where(id => round.State.Services[id].Run.State == RunState.RunStopping).SelectMany(id => round.State.ReplicasOf(id).All).Any(r => GoesOn(round.State, r));

    private bool IsQueued() =>
        round.State.Services.GetValueOrDefault(run.Run.ServiceId) is { Spec.Job.Cron.Overlap: Overlap.Queue } job
        && job.Runs.TakeWhile(id => id != run.Id).Select(id => round.State.Services[id])
            .Any(earlier => !earlier.Removing && !earlier.IsEndedRun() && Outcome(round.State, earlier) is null);

    private static bool GoesOn(ClusterState state, Replica replica) =>
        replica.IsLive() && replica.IsPlaced() && !NodeRules.IsLost(replica, state.Nodes.GetValueOrDefault(replica.NodeId));
}
