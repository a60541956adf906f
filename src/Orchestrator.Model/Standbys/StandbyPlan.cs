using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Units;

namespace Orchestrator.Model.Standbys;

/// <summary>Decides the next step for each group of volumes: a standby, a handover or a failover.</summary>
public sealed class StandbyPlan(IReadOnlyList<StandbyGroup> groups, StandbyFacts facts)
{
    // The replicas stand still for about as long as the standby lags.
    private const long HandoverLagMs = 10_000, HandoverMs = 60_000;
    private const int ConversionsMost = 3;
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(64));

    /// <summary>Each operation must be proposed alone, so that its refusal concerns no other group.</summary>
    public IReadOnlyList<Operation> Next(ClusterState state)
    {
        var changes = groups
            .Select(group => Recall(group) ?? (Decide(group) is { } change ? group.Change(change) : null))
            .OfType<Operation>().ToLookup(operation => operation.ChangeStandby.Hold is not null);
        // A stop changes how many replicas are available, so the next one needs a new decision.
        return [.. changes[false], .. changes[true].Take(1), .. ForgetRetired(state)];
    }

    /// <summary>Returns the reason why the standby is not promoted without a person, or null if it is.</summary>
    public static string? FailoverObstacle(StandbyGroup group, StandbyFacts facts) =>
        group.Standby is not { } standby ? "it has no standby"
        : (StandbyPlaces.Obstacle(group, facts, standby) ?? StandbyPlaces.Tie(group) ?? AwaitsOwner(group))
            is { } obstacle ? obstacle
        : facts.CopyOn(standby.Id, group) is not { } copy ? $"{standby.Hostname} has no complete copy"
        : group.Policy is not { MaxLossMs: > 0 and var allowedMs } ? "x-orc-standby has no max_loss"
        : (Unfenced(group) ?? MayBeBooting(group, facts, copy)) is { } reason ? reason
        : facts.LossMs(group, copy) is var lossMs && lossMs > allowedMs
            ? $"up to {Amount.Time(lossMs)} of writes would be lost, and max_loss is {Amount.Time(allowedMs)}"
        : null;

    // The standby of an owner that is behind has the best files, but nobody knows how many writes they lack.
    private static string? AwaitsOwner(StandbyGroup group) => group.Doubt?.Problem
        ?? LeaseRecalls.FindUnknownLease(group)
        ?? (group.Owner?.PlannedStop is null or PlannedStop.StopNone ? null
            : "its agent was stopped in order, and the last writes are only there");

    // An owner cannot announce its shutdown while no server runs, but the standby remembers its own.
    private static string? MayBeBooting(StandbyGroup group, StandbyFacts facts, PooledVolume copy) =>
        copy.IsBeforeShutdown && !facts.SilenceOf(group.OwnerId).WasHeard
            ? "its standby was shut down in order, and the last writes may be only on the owner" : null;

    public static string? Unfenced(StandbyGroup group) => group.Specs.Where(spec => !spec.IsFenced())
        .Select(spec => $"{spec.Name} mounts it without x-orc-standby, so a cut-off node would not stop it")
        .FirstOrDefault();

    /// <summary>Returns the reason why the replicas cannot stop for a handover yet, or null if they can.</summary>
    public static string? HandoverObstacle(StandbyGroup group, StandbyFacts facts) =>
        group.Standby is not { } standby ? "it has no standby"
        : (StandbyPlaces.Obstacle(group, facts, standby) ?? StandbyPlaces.Tie(group)
            ?? facts.ProblemOn(standby.Id, group) ?? group.Doubt?.Problem ?? FindUnseenCopy(group)) is { } obstacle
            ? obstacle
        : standby.PlannedStop != PlannedStop.StopNone ? $"{standby.Hostname} is being stopped"
        : facts.CopyOn(standby.Id, group) is not { } copy
            || facts.LagMs(copy) > (group.Record.Moves ? HandoverMs : HandoverLagMs)
            ? $"{standby.Hostname} still copies it"
        : !copy.HasImages ? $"{standby.Hostname} still pulls the image"
        : AwaitsHistory(group, facts) ? $"{standby.Hostname} still copies its older snapshots"
        : group.Record.Moves || !group.Users.Any(user => user.IsHealthy()) ? null
        : IsBackingOff(group, facts, group.Record.FailedHandovers) ? "the last handover has failed, and the next waits"
        : KeptAvailable(group) ?? FindMovingSlot(group);

    // The former owner may be removed right after a move. One that shuts down cannot wait, and comes back.
    private static bool AwaitsHistory(StandbyGroup group, StandbyFacts facts) =>
        group.Owner?.PlannedStop == PlannedStop.StopNone
        && facts.On(group.Record.NodeId, group).Any(copy => copy.LacksHistory);

    // After a handover, nothing could show that the owner had returned with an older disk.
    private static string? FindUnseenCopy(StandbyGroup group) => group.Copies
        .Select(copy => group.State.Nodes.GetValueOrDefault(copy.Standby?.Comparison?.UnseenId ?? "")).OfType<Node>()
        .Select(node => $"{node.Hostname} was away when {group.OwnerName} restarted, and may have newer files; "
            + $"start it, or run `orc node rm {node.Hostname}`")
        .FirstOrDefault();

    private static bool IsBackingOff(StandbyGroup group, StandbyFacts facts, int attempts) =>
        attempts > 0 && facts.ClusterMs - group.Record.HeldMs < Pauses.MsAfter(attempts);

    // The slots of a service move in turn, as they do without volumes.
    private static string? FindMovingSlot(StandbyGroup group) =>
        (from id in @group.Users.Select(user => user.ServiceId).Except(@group.Clients.Select(client => client.Id))
         from other in @group.State.ReplicasOf(id).All
         where other.IsLive() && !@group.Members.Any(m => m.Service.Id == id && m.Slot == other.Slot)
             && IsMoving(@group.State, other)
         select $"{StableIdentity.NameOf(other)} must serve again first").FirstOrDefault();

    private static bool IsMoving(ClusterState state, Replica replica) => replica.IsPlaced()
        ? state.Nodes.GetValueOrDefault(replica.NodeId)?.Status == NodeStatus.NodeReady
            && (replica.Desired == DesiredState.DesiredShutdown || (!replica.IsHealthy() && replica.FailuresInRow == 0))
        : VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot)
            .SelectMany(name => state.Volumes.GetValueOrDefault(name)?.Copies ?? [])
            .Any(copy => copy.Held.Length > 0 || copy.Standby?.Epoch > replica.Revision);

    // The clients of a shared volume must all stop at once, so no budget could ever allow it.
    private static string? KeptAvailable(StandbyGroup group)
    {
        var leaving = new HashSet<string>(StringComparer.Ordinal);
        foreach (var user in group.Users.Where(user => !user.SharedVolumes.Any(client => group.Has(client.Volume))))
        {
            if (group.State.Services.GetValueOrDefault(user.ServiceId) is { } service
                && !DisruptionBudget.Allows(group.State, service, user, leaving))
                return DisruptionBudget.Explain(group.State, service);
            leaving.Add(user.Id);
        }
        return null;
    }

    private ChangeStandby? Decide(StandbyGroup group) => group.Held switch
    {
        StandbyGroup.HandingOver or StandbyGroup.Converting when group.HasEpochs =>
            CompareAgain(group) ?? EndHold(group),
        not ("" or StandbyGroup.HandingOver or StandbyGroup.Converting) => null,
        _ when group.Policy is null => NeedsRecord(group) ? null : new() { Drop = true },
        _ when !group.IsOwnerReady => TurnToCopy(group) ?? TurnToNewerCopy(group) ?? FailOver(group),
        _ => new OwnerComparison(group, facts).Decide() ?? Tend(group),
    };

    // The record has the extenders, so it must stay for as long as they can keep a replica running.
    private static bool NeedsRecord(StandbyGroup group) =>
        group.Record.Extenders.Count > 0 && group.Users.Any(user => user.Spec.HasStandby());

    // The standby may have the best copy, so it is not exchanged while the owner's files are in doubt.
    private ChangeStandby? Tend(StandbyGroup group) => group.HasEpochs
        && group.Copies.Any(copy => copy.Standby.Comparison is { IsBehind: true } or { WaitsSinceMs: > 0 })
            ? null : Assign(group) ?? LeaseRecalls.Trim(group, facts) ?? BeginHold(group);

    // The replicas of a silent owner must be given up in any case, also during a hold or before a new epoch.
    private Operation? Recall(StandbyGroup whole)
    {
        if (whole.Owner is not { Status: not NodeStatus.NodeReady } owner)
            return null;
        var group = whole with { Volumes = [.. whole.Volumes.Where(v => v.On(owner.Id)!.Standby is not null)] };
        return (NoteSilence(group, owner) ?? LeaseRecalls.Complete(group, facts)) is { } change
            ? group.Change(change) : null;
    }

    private ChangeStandby? NoteSilence(StandbyGroup group, Node owner)
    {
        if (group.Copies.All(copy => copy.Standby.Silence?.NodeRevision == owner.Revision))
            return null;
        var silence = new OwnerSilence
        {
            ClusterMs = LastHeardMs(group.State, owner), NodeRevision = owner.Revision,
            ExtendedMs = group.Copies.Max(copy => copy.Standby.Silence?.ExtendedMs ?? 0),
        };
        return new ChangeStandby { Silence = silence };
    }

    // The owner may have fallen silent under an earlier leader.
    private long LastHeardMs(ClusterState state, Node owner)
    {
        var (silence, shiftMs) = (facts.SilenceOf(owner.Id), state.Cluster?.ClockShiftMs ?? 0);
        var heardMs = facts.ClusterMs - silence.Ms;
        return silence.WasHeard || owner.SilentSinceMs == 0
            ? heardMs : Math.Min(heardMs, owner.SilentSinceMs - shiftMs);
    }

    // A former owner or standby has a copy until the present standby has its first one.
    private ChangeStandby? TurnToCopy(StandbyGroup group)
    {
        if (group.Users.Any() || group.Standby is { Status: not NodeStatus.NodeReady }
            || facts.CopyOn(group.Record.NodeId, group) is not null
            || (group.Standby is not null && facts.On(group.Record.NodeId, group).Count() < group.Volumes.Count))
            return null;
        // Without a holder the record names no standby, so that no message advises a failover.
        var nodeId = facts.Holders(group).Select(holder => holder.Node.Id).FirstOrDefault("");
        return nodeId == group.Record.NodeId ? null
            : new ChangeStandby { Assign = new VolumeStandby { Policy = group.Policy, NodeId = nodeId } };
    }

    // The present standby may still have had an old copy when it took the place of the former one.
    private ChangeStandby? TurnToNewerCopy(StandbyGroup group)
    {
        if (group.Users.Any() || facts.CopyOn(group.Record.NodeId, group) is not { } present)
            return null;
        var newer = facts.Holders(group).Where(holder => holder.Copy.FreshMs > present.FreshMs)
            .Select(holder => holder.Node).FirstOrDefault(node => StandbyPlaces.Obstacle(group, facts, node) is null);
        return newer is null ? null
            : new ChangeStandby { Assign = new VolumeStandby { Policy = group.Policy, NodeId = newer.Id } };
    }

    // A service that is being removed is not worth the loss of the last writes.
    private ChangeStandby? FailOver(StandbyGroup group) =>
        !group.Users.Any() && !group.Members.Any(member => member.Service.Removing)
        && !LeaseRecalls.MayKeepUnclaimed(group) && !LeaseRecalls.MayServe(group, facts)
        && FailoverObstacle(group, facts) is null
        && facts.SilenceOf(group.OwnerId).Ms >= group.Specs.Max(StableIdentity.GoneAfterMs) ? Promote(group) : null;

    private ChangeStandby Promote(StandbyGroup group) => new()
    {
        Promote = new()
        {
            NodeId = group.Record.NodeId, Snapshot = facts.CopyOn(group.Record.NodeId, group)!.Snapshot,
            HandoverMs = group.Handover > 0 ? facts.ClusterMs : 0,
        },
    };

    private ChangeStandby? Assign(StandbyGroup group)
    {
        var nodeId = StandbyPlaces.Choose(group, facts);
        var moves = group.Record.Moves && nodeId == group.Record.NodeId && CanTakeOver(group);
        return group.HasEpochs && !LeaseRecalls.IsUnlisted(group) && IsNumbered(group)
            && group.Copies.Select(copy => copy.Standby)
                .All(known => (known.NodeId, known.Moves) == (nodeId, moves) && known.Policy.Equals(group.Policy))
            ? null : new() { Assign = new() { Policy = group.Policy, NodeId = nodeId, Moves = moves } };
    }

    // The owner's reports name the assignment that it obeys. A user's choice and an upgrade leave one without a number.
    private static bool IsNumbered(StandbyGroup group) => group.Copies.All(copy => copy.Standby.AssignedRevision > 0);

    private bool CanTakeOver(StandbyGroup group) =>
        group.Standby is { } standby && StandbyPlaces.Obstacle(group, facts, standby) is null;

    private ChangeStandby? BeginHold(StandbyGroup group) =>
        NeedsConversion(group) ? Hold(StandbyGroup.Converting)
        : group.MustLeave && HandoverObstacle(group, facts) is null ? Hold(StandbyGroup.HandingOver) : null;

    // Services that share a volume are updated in turn, so it is never unused by itself. The attempts are limited,
    // because a container of `orc run` could use the volume for ever.
    private bool NeedsConversion(StandbyGroup group) => Unfenced(group) is null && group.Volumes.Any(volume =>
        facts.On(group.OwnerId, volume.Name)?.NeedsStop == true
        && volume.On(group.OwnerId)!.Standby.Conversions is < ConversionsMost and var attempts
        && !IsBackingOff(group, facts, attempts));

    private ChangeStandby Hold(string reason) => new()
    {
        Hold = new() { Reason = reason, ClusterMs = facts.ClusterMs, Converts = reason == StandbyGroup.Converting },
    };

    // An owner that has restarted during its handover may have an older disk.
    private ChangeStandby? CompareAgain(StandbyGroup group) =>
        group.IsUncompared ? new OwnerComparison(group, facts).Decide() : null;

    private ChangeStandby? EndHold(StandbyGroup group)
    {
        if (group.Handover > 0 && facts.CopyOn(group.Record.NodeId, group)?.Handover == group.Handover
            && CanTakeOver(group) && group is { IsUncompared: false, Doubt: null })
            return Promote(group);
        var stoppingMs = group.Specs.Concat(group.Clients.Select(client => client.Spec))
            .Select(spec => spec.DrainMs + StableIdentity.GraceMs(spec)).DefaultIfEmpty().Max();
        var isHandover = group.Held == StandbyGroup.HandingOver && group.MustLeave;
        var goesOn = group is { IsOwnerReady: true, Policy: not null, Doubt: not { Kind: DataObstacleKind.Behind } }
            && facts.ClusterMs - group.Record.HeldMs < stoppingMs + HandoverMs
            && (isHandover ? CanTakeOver(group) && facts.ProblemOn(group.Record.NodeId, group) is null
                : group.Held == StandbyGroup.Converting && group.Users.Any());
        return goesOn ? null : new() { Release = isHandover };
    }

    private IEnumerable<Operation> ForgetRetired(ClusterState state) =>
        from report in facts.Reports
        from pooled in report.Value.Volumes
        where !pooled.HasFiles && state.Volumes.GetValueOrDefault(pooled.Name)?.On(report.Key)
            is { LeftBehind: true, PromotedSnapshot.Length: > 0 }
        let volume = state.Volumes[pooled.Name]
        select new Operation
        {
            ChangeStandby = new()
            {
                OwnerId = report.Key, Forget = true,
                Volumes = { new VolumeRevision { Name = volume.Name, Revision = volume.Revision } },
            },
        };
}
