using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Each scheduled time of a job has at most one run, even if the leader or a clock changes. Runs overlap only
/// if the job allows it, and afterwards every job waits for its next time.</summary>
internal sealed class JobRuns(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long LatenessMsMax = 5000, AheadMs = 600_000;

    private long _lastMs;

    // The creation time distinguishes a job from a removed job of the same name.
    private readonly HashSet<(string Job, long CreatedMs, long ScheduledMs)> _begun = [];

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (entry.Result.Refusal is not null)
            return;
        // A clock that was hours ahead is set back, so the same scheduled times come again. While a cluster has servers
        // of the first release, only the time of the changes shows that.
        if (entry.Change.NowMs < _lastMs - AheadMs
            || entry.Change.Operations.Any(o => o.ShiftTimes is { ByMs: < -AheadMs }))
            _begun.Clear();
        _lastMs = entry.Change.NowMs;
        foreach (var start in entry.Change.Operations.Select(o => o.StartRun).OfType<StartRun>())
            foreach (var run in entry.State.Services.Values.Where(s => s.Run is { } r && r.ServiceId == start.ServiceId && !before.Services.ContainsKey(s.Id)))
                Check(entry.State, entry.State.Services[start.ServiceId], run);
        foreach (var job in before.Services.Values.Where(s => s.Spec?.Job?.Cron?.Overlap == Overlap.Queue))
            CheckQueue(before, entry.State, job);
    }

    public override IEnumerable<string> Unsettled()
    {
        if (Cluster.Log.Leader is not { } leader)
            yield break;
        foreach (var job in Cluster.Log.Newest.Services.Values.Where(s => !s.Removing && s.Spec.IsScheduled()))
            if (job.Cron.NextMs < leader.WallMs - LatenessMsMax || job.Cron.NextMs > leader.WallMs + 1000 * IntervalS(job) + LatenessMsMax)
                yield return $"{job.Id} ({job.Spec.Job.Cron.Schedule}) waits for {job.Cron.NextMs}, and it is {leader.WallMs}";
    }

    private void Check(ClusterState state, Service job, Service run)
    {
        if (!_begun.Add((job.Id, job.CreatedMs, run.Run.ScheduledMs)))
            throw Violation($"{run.Id} is the second run of {job.Id} for {run.Run.ScheduledMs}");
        var others = state.Services.Values.Where(s => s.Id != run.Id && s.Run?.ServiceId == job.Id && s is { Removing: false, Run.State: RunState.RunActive }).ToList();
        // A job with a queue may create one more run, which waits until the active run has ended.
        var overlap = job.Spec.Job.Cron.Overlap;
        if (overlap != Overlap.Allow && others.Count > (overlap == Overlap.Queue ? 1 : 0))
            throw Violation($"{run.Id} begins while {others[0].Id} goes on");
    }

    private void CheckQueue(ClusterState before, ClusterState after, Service job)
    {
        var active = job.Runs.Where(id => after.Services.GetValueOrDefault(id)
            is { Removing: false, Run.State: RunState.RunActive }).ToList();
        if (active is [var first, var next] && !before.ReplicasOf(next).All.Any() && after.ReplicasOf(next).All.Any()
            && after.ReplicasOf(first).All.Any(r => r.IsLive() && r.Desired == DesiredState.DesiredRunning))
            throw Violation($"{next} leaves the queue while {first} goes on");
    }

    private static long IntervalS(Service job) => long.Parse(job.Spec.Job.Cron.Schedule.Split(' ')[1].TrimEnd('s'), System.Globalization.CultureInfo.InvariantCulture);
}
