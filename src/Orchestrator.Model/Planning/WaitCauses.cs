using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Planning;

/// <summary>Words why a slot waits at the end of a forecast. The messages of the reconciler advise a user whose node is
/// lost already, so these remedies say what prevents the wait.</summary>
internal sealed class WaitCauses(ImaginedCluster cluster, Service service)
{
    private ClusterState State => cluster.State;

    private Departure Departure => cluster.Departure;

    /// <param name="old">A replica that ran before, and whose slot has none now.</param>
    public WaitCause OfMissed(Replica old)
    {
        if (!Departure.HasLeader)
            return WithoutLeader(old);
        if (!Departure.IsDrain && old.SharedVolumes.FirstOrDefault(IsLost) is { } client)
            return OfVolume(client.Volume, State.Nodes[client.NodeId]);
        var slot = State.ReplicasOf(service.Id).Slot(old.Slot).All;
        var next = slot.LastOrDefault(replica => replica.IsLive());
        if (old.OneAttempt && next is null)
            return new WaitCause("the job has only one attempt", "let it end first, or give it a restart policy");
        if (service.Spec.Mode == ServiceMode.Global && Departure.Takes(old))
            return new WaitCause("no other node may run it", "add a worker that meets its constraints");
        if (FindTie(old) is { } volume)
            return OfVolume(volume, State.Nodes[old.NodeId]);
        if (slot.LastOrDefault(replica => replica.WhyWaiting() == ReplicaReason.Preempted)?.Id == old.Id)
            return new WaitCause("a service with a higher priority takes its room", "add a worker");
        return OfSuccessor(next ?? slot.LastOrDefault() ?? old);
    }

    /// <param name="replica">A replica that runs on, although its node is drained.</param>
    public WaitCause OfStaying(Replica replica)
    {
        if (replica.OneAttempt)
            return new WaitCause("the job has only one attempt, and ends first", "wait for it, or add --deadline");
        if (FindTie(replica) is { } volume && FindGroup(volume) is { } group
            && StandbyPlan.HandoverObstacle(group, cluster.ReadStandbys()) is { } obstacle)
            return new WaitCause(
                $"volume {volume} cannot be handed over: {obstacle}", "let another worker take its standby");
        if (replica.WhyWaiting() == ReplicaReason.DataStays)
            return new WaitCause(replica.Message, "make room on another worker, or add --leave-volumes to stop it");
        // The replicas leave in turn, so only one of them names the cause.
        var first = State.ReplicasOf(service.Id).All
            .FirstOrDefault(each => each.IsLive() && each.WhyWaiting() == ReplicaReason.KeptAvailable) ?? replica;
        return new WaitCause($"it {first.Message}", "make room on another worker, or add --deadline to stop it");
    }

    private WaitCause WithoutLeader(Replica old) => new WaitCause(
        Departure.Takes(old) || !old.Spec.IsFenced() ? "nothing starts while the servers have no quorum"
            : $"it stops after {Amount.Time(StableIdentity.FenceAfterMs(old.Spec))} without a quorum of servers",
        QuorumForecast.Remedy);

    private bool IsLost(VolumeClient client) => Departure.NodeIds.Contains(client.NodeId)
        && SharedVolumes.IsCurrent(client, State.Volumes.GetValueOrDefault(client.Volume));

    private string? FindTie(Replica replica) => !Departure.Takes(replica) ? null
        : !Departure.IsDrain ? VolumeNames.AwaitedBy(State, replica).FirstOrDefault()
        : VolumeNames.Local(replica.Stack, PlacementRules.For(service, replica), replica.Slot).FirstOrDefault(name =>
            State.Volumes.GetValueOrDefault(name)?.On(replica.NodeId) is { LeftBehind: false } copy
            && copy.IsOnlyHere());

    private StandbyGroup? FindGroup(string volume) =>
        cluster.Standbys.FindGroups(State).FirstOrDefault(group => group.Has(volume) && group.Standby is not null);

    private WaitCause OfVolume(string volume, Node node)
    {
        if (Departure.IsDrain)
            return new WaitCause(
                $"volume {volume} stays on {node.Hostname}",
                node.MovesVolumes ? "drain without --deadline, so that it can follow"
                    : "to let it run elsewhere, drain without --leave-volumes");
        if (FindGroup(volume) is { } group)
            return OfStandby(volume, group);
        var backup = State.Cluster?.VolumeSchedules.Any(schedule => schedule.Volume == volume) == true
            ? "or restore its backup after a loss" : "or back it up";
        var remedy = DataPaths.IsPath(volume) ? $"keep the data in a named volume with x-orc-standby, {backup}"
            : State.Volumes[volume].IsUnnamed() ? "give it a name and x-orc-standby, or mount a tmpfs if it is a cache"
            : State.Volumes[volume].On(node.Id)!.Kind == PathKind.PathDevice
                ? "if all nodes share its device, add x-orc-shared to the mount"
            : service.Spec.Container.Mounts.Any(mount => mount.Standby is not null)
                ? "add a worker that can be its standby; `orc volume ls` says what is missing"
            : $"give the volume x-orc-standby with max_loss, {backup}";
        return new WaitCause($"volume {volume} is on {node.Hostname}, and has no standby", remedy);
    }

    private WaitCause OfStandby(string volume, StandbyGroup group) => new WaitCause(
        $"volume {volume} does not fail over by itself: "
            + (StandbyPlan.FailoverObstacle(group, cluster.ReadStandbys()) ?? "a former standby does not answer"),
        !Departure.Spares(group.Standby) ? "keep its standby on a machine that does not fail with this one"
            : group.Policy is { MaxLossMs: > 0 } ? "`orc volume ls` shows the state of its standby"
            : $"set max_loss, or run `orc volume failover {volume}` after the loss");

    private WaitCause OfSuccessor(Replica next)
    {
        if (next.HasNoPlace())
            return new WaitCause(next.Message, AdviseOnPlace(next));
        if (next.IsLive() && next.IsPlaced() && Departure.Spares(State.Nodes.GetValueOrDefault(next.NodeId)))
            return new WaitCause($"no other node has a copy of image {next.Spec.Container.Image}", LostImages.Remedy);
        return new WaitCause(
            HeldReplica.Explain(State, next, cluster.Facts.NowMs) ?? $"its successor does not start ({next.Message})",
            $"`orc ps {service.Stack}` shows what it depends on");
    }

    private string AdviseOnPlace(Replica next)
    {
        if (next.WhyWaiting() == ReplicaReason.NoAddress)
            return "give the network a larger subnet";
        var others = State.Ranking.Select(rank => State.Nodes[rank.NodeId]).ToList();
        if (others.Count == 0)
            return "add or activate a worker";
        if (!others.Exists(node => NodeRules.Suits(service.Spec, node, State.Cluster)))
            return "let a second worker meet its constraints and its platform";
        return next.Spec.Reservations is { NanoCpus: > 0 } or { MemoryBytes: > 0 }
            ? "add a worker, or lower deploy.resources.reservations" : "add a worker, or change that setting";
    }
}
