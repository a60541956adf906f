using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A way back without a target starts no version that has failed. One without a person starts no job, and
/// gives no data an earlier image after a later one has proved itself there.</summary>
internal sealed class WaysBack(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long RaceMs = 100;

    private readonly HashSet<(string ServiceId, string Image)> _proven = [];
    private readonly Dictionary<string, ulong> _returnedJobs = [];

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (!Cluster.Releases || entry.Result.Refusal is not null)
            return;
        foreach (var service in entry.State.Services.Values.Where(each => each.Stack == ReleaseStory.Stack))
        {
            if (before.Services.GetValueOrDefault(service.Id) is { } old && old.SpecRevision != service.SpecRevision)
                CheckVersion(old, service, entry.Change);
            NoteProof(service);
            if (entry.Change.Operations.Any(each => AsksFor(each.PutStack, service)))
                _returnedJobs.Remove(service.Id);
        }
        foreach (var made in entry.Change.Operations.Select(operation => operation.CreateReplica).OfType<Replica>())
            if (_returnedJobs.GetValueOrDefault(made.ServiceId) == made.SpecRevision)
                throw Violation($"a rollback without a person has started {made.ServiceId}");
    }

    // A person who applies a file with the returned job has asked for its run.
    private static bool AsksFor(PutStack? put, Service job) => put is { Reverts: false }
        && put.Spec.Name == job.Stack && put.Spec.Services.Any(spec => spec.Name == job.Spec.Name);

    // A first version that is replaced just as it comes up is known as good only from the history.
    private void NoteProof(Service service)
    {
        var good = service.History.Where(version => version.Good).Select(version => version.Spec);
        foreach (var spec in service.IsUnderWay() ? good : good.Append(service.Spec))
            _proven.Add((service.Id, spec.Container.Image));
    }

    // A rollback that was planned before this undo has only kept the version that ran then.
    private static bool WasJustUndone(Service service, string image, long nowMs) => service.IsRollback()
        && service.History is [.., var left] && left.Spec.Container.Image == image && nowMs - left.ReplacedMs < RaceMs;

    private void CheckVersion(Service old, Service now, Change change)
    {
        _returnedJobs.Remove(now.Id);
        var put = change.Operations.FirstOrDefault(each => each.PutStack?.Reverts == true)?.PutStack;
        var isAutomatic = put?.AppliedBy == ReturnStack.Source
            || change.Operations.Any(each => each.SetRollout is { RollsBack: true } set && set.ServiceId == now.Id);
        var (from, to) = (old.Spec.Container.Image, now.Spec.Container.Image);
        if ((put is not null || isAutomatic) && from != to && !_proven.Contains((now.Id, to))
            && !WasJustUndone(old, to, change.NowMs)
            && old.History.Any(version => version.Spec.Container.Image == to))
            throw Violation($"{now.Id} returns to {to}, which was never up");
        if (!isAutomatic)
            return;
        if (now.Spec.Job is not null)
            _returnedJobs[now.Id] = now.SpecRevision;
        if (old.Spec.Container.Mounts.Count > 0 && from != to && !old.IsUnderWay()
            && old.Spec.WithoutDefaults().Update?.FailureAction != FailureAction.Rollback)
            throw Violation($"{now.Id} gets {to} without a person, although {from} has proved itself on its data");
    }
}
