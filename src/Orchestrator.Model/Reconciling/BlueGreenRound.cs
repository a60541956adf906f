using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Reconciles a service during a blue-green rollout. All replicas of the new version are started while those
/// with the traffic still run, as if the two versions were two services. A version that has lost the traffic keeps
/// running for a while, so that the traffic can return to it at once.</summary>
internal sealed class BlueGreenRound(Round round, Service service, bool isRolledBack)
{
    private const long KeepOldMs = 60_000;

    // The old version runs at least for this time after it lost the traffic, because some nodes may still send requests
    // to it.
    private const long KeepOldMsMin = 1000;

    // The number of records of ended replicas that each version keeps in a slot, which is the numbered place of a
    // replica. It is half the usual number, because two versions share the slot.
    private const int HistoryMax = Settlement.HistoryMax / 2;

    private readonly ServiceReplicas _all = round.State.ReplicasOf(service.Id);
    private readonly AskedSlots _asked = AskedSlots.Of(round.State, service);

    public void Run()
    {
        if (service.HasNoTraffic())
            BringUpBeside();
        else
            RunWithoutOldVersion();
    }

    private void BringUpBeside()
    {
        if (new ServiceRound(round, service, Part(IsNew), isRolledBack, HistoryMax).Run() is not { } state)
            return;
        if (state == RolloutState.RolloutComplete)
            StopLeftOver(_all.All.Where(r => !IsNew(r)), trafficSinceMs: round.NowMs);
        else
        {
            if (VersionWithTraffic() is { } old)
                new ServiceRound(round, old, Part(HasTraffic), isAnotherVersion: true, HistoryMax).Run();
            StopLeftOver(_all.All.Where(r => !IsNew(r) && !HasTraffic(r)), trafficSinceMs: 0);
        }
    }

    private void RunWithoutOldVersion()
    {
        // Usually it is enough to check the slots that need work. They include all slots that still have a replica of
        // the old version. If this reconciliation has just rolled the service back, the state lists them for the other
        // version. So check all slots then.
        var slots = isRolledBack ? _all.Slots.Keys : _all.Unsettled.AsEnumerable();
        var leftOver = slots.SelectMany(slot => _all.Slot(slot).All).Where(IsLeftOver).ToList();
        if (new ServiceRound(round, service, _all.Without(leftOver), isRolledBack).Run() is not null)
            StopLeftOver(leftOver, service.Rollout.TrafficSinceMs);
    }

    private ServiceReplicas Part(Func<Replica, bool> isPart) => _all.Without(_all.All.Where(r => !isPart(r)));

    /// <summary>Returns the version that has the traffic as a service of its own with a complete rollout. So the usual
    /// rules can be applied to it. The number of replicas and the placement rules come from the current service,
    /// because a change of them applies to all versions.</summary>
    private Service? VersionWithTraffic() => service.VersionWithTraffic() is not { } version ? null
        : StandIns.Of(
            round.State, service, PlacementRules.Of(service, version.Spec), version.SpecRevision, version.Version);

    /// <summary>Stops replicas of versions that are not needed any more. If a version has just lost the traffic, its
    /// replicas keep running for a while, because the service may return to it.</summary>
    private void StopLeftOver(IEnumerable<Replica> leftOver, long trafficSinceMs)
    {
        var untilMs = trafficSinceMs > 0 ? trafficSinceMs + KeptMs : 0;
        foreach (var inSlot in leftOver.GroupBy(r => r.Slot))
        {
            var view = new SlotView(round, inSlot.Key, inSlot);
            var isKept = untilMs > round.NowMs && _asked.Contains(view.Number);
            foreach (var replica in view.Up.Where(r => !isKept || MustMove(r) || HasOldLimits(r)).ToList())
                view.Shut(replica);
            view.RemoveEnded(keep: 0);
            if (view.Up.Count > 0)
                round.WakeAt(untilMs);
        }
    }

    private long KeptMs => service.Spec.Update is { HasKeepOldMs: true } policy ? Math.Max(KeepOldMsMin, policy.KeepOldMs) : KeepOldMs;

    private bool MustMove(Replica replica) => NodeRules.MustMove(replica, NodeOf(replica), service, round.State.Cluster);

    private bool HasOldLimits(Replica replica) => ReplicaLimits.AreOld(round.State, service, replica);

    private Node? NodeOf(Replica replica) => round.State.Nodes.GetValueOrDefault(replica.NodeId);

    // Returns whether the replica belongs to the new version. If the service returns to an earlier version, old
    // replicas of that version may have failed before the rollout began. They are ignored, because they would otherwise
    // count as failures of this rollout.
    private bool IsNew(Replica replica) =>
        replica.SpecRevision == service.SpecRevision
        && (IsThere(replica) || HasDoneItsWork(replica) || IsOfThisRollout(replica));

    // The clock of a later leader may be behind, so the order of the revisions counts, too.
    private bool IsOfThisRollout(Replica replica) => _all.Slot(replica.Slot).All.Any(other =>
        other.CreatedRevision <= replica.CreatedRevision && other.CreatedMs >= service.Rollout.StartedMs);

    private bool HasDoneItsWork(Replica replica) =>
        replica.State() == ReplicaState.Complete
        && _all.Slot(replica.Slot).All.Last(r => r.SpecRevision == replica.SpecRevision) == replica;

    private bool HasTraffic(Replica replica) => !service.HasNoTraffic(replica.SpecRevision);

    // Returns whether the replica belongs to a version that has lost the traffic. Replicas with a stable identity are
    // excluded, because the old and the new one must not run at once. A normal update replaces them.
    private bool IsLeftOver(Replica replica) =>
        IsThere(replica) && replica.SpecRevision != service.SpecRevision && service.HasNoTraffic(replica.SpecRevision)
        && !(service.Spec.IsFenced() && replica.Spec.IsFenced());

    private bool IsThere(Replica replica) => replica.IsLive() && !NodeRules.IsLost(replica, NodeOf(replica));
}
