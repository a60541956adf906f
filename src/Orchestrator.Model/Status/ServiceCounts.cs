using Orchestrator.Model.Isolating;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Status;

/// <summary>Counts the replicas of a service for somebody who waits for it.</summary>
public static class ServiceCounts
{
    public static ServiceStatus StatusOf(ClusterState state, Service service) => new ServiceStatus
    {
        Service = service,
        Asked = AskedSlots.Of(state, service).Count,
        Running = state.ReplicasOf(service.Id).All.Count(replica => IsRunning(service, replica)),
        Completed = SlotsOfJob(state, service, r => r.IsDone(service.Spec)),
        Failed = SlotsOfJob(state, service, r => r.IsGivenUp(service.Spec.Restart)),
    };

    /// <summary>Returns all that <see cref="StackJudge"/> needs to know of a stack.</summary>
    public static WatchStackResponse OfStack(ClusterState state, string name)
    {
        var services = state.Services.Values.Where(s => s.Stack == name && s.Run is null).ToList();
        var stack = state.Stacks.GetValueOrDefault(name);
        return new WatchStackResponse
        {
            Revision = state.Revision,
            Exists = stack is not null,
            StackRevision = stack?.Revision ?? 0,
            CleaningJob = stack?.PreviewData is { Phase: PreviewDataPhase.Copying or PreviewDataPhase.Cleaning } data
                ? data.Clean : "",
            RollbackIsDue = FailedRelease.Find(state, name) is { AwaitsJob: false },
            Failure = state.Histories.GetValueOrDefault(name)?.Applies.LastOrDefault()?.Failure,
            Services = { services.Select(s => ProgressOf(state, s)) },
            Replicas = { services.SelectMany(s => state.ReplicasOf(s.Id).All) },
        };
    }

    /// <summary>Returns the number of slots with a replica of any version that gets traffic.</summary>
    public static int Serving(ClusterState state, Service service) => state.ReplicasOf(service.Id).Slots.Values
        .Count(slot => slot.All.Any(replica => ReplicaStatuses.Serves(state, service, replica)));

    /// <summary>Returns the number of running replicas on nodes that the constraints forbid. A new constraint makes
    /// no new version, so only this tells that the change is not complete.</summary>
    public static int Misplaced(ClusterState state, Service service) => state.ReplicasOf(service.Id).All.Count(
        replica => replica.IsServing() && replica is { Desired: DesiredState.DesiredRunning, OneAttempt: false }
            && replica.SpecRevision == service.SpecRevision
            && state.Nodes.GetValueOrDefault(replica.NodeId) is { } node && node.Answers()
            && !NodeRules.Allows(service, node, state.Cluster));

    private static ServiceStatus ProgressOf(ClusterState state, Service service)
    {
        var status = StatusOf(state, service);
        (status.Serving, status.Misplaced) = (Serving(state, service), Misplaced(state, service));
        status.Unreachable = state.ReplicasOf(service.Id).All.Count(replica =>
            IsRunning(service, replica) && !state.Nodes.GetValueOrDefault(replica.NodeId).Answers());
        status.Lacking = AskedSlots.Of(state, service).All.Count(slot => !IsFilled(state, service, slot));
        status.OldLimits = ReplicaLimits.ToReplace(state, service).Count();
        status.Blocked = FormerConstraints.FindModel(state, service) is not null;
        status.Away = AskedSlots.AwayCount(state, service);
        return status;
    }

    // Counting replicas would not do, because a slot has two during a move.
    private static bool IsFilled(ClusterState state, Service service, int slot) =>
        state.ReplicasOf(service.Id).Slot(slot).All.Any(replica =>
            (IsRunning(service, replica) && state.Nodes.GetValueOrDefault(replica.NodeId).Answers())
            || (replica.SpecRevision == service.SpecRevision && replica.IsDone(service.Spec)));

    private static bool IsRunning(Service service, Replica replica) => replica.IsServing()
        && replica.Desired == DesiredState.DesiredRunning && replica.SpecRevision == service.SpecRevision;

    private static int SlotsOfJob(ClusterState state, Service service, Func<Replica, bool> counts) =>
        !service.Spec.MayEnd() ? 0 : state.ReplicasOf(service.Id).Slots.Values
            .Count(slot => slot.Newest is { } newest && newest.SpecRevision == service.SpecRevision && counts(newest));
}
