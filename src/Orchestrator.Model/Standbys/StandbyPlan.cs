using Orchestrator.Model.Fencing;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Decides the next step for each group of volumes: a standby, a handover or a failover.</summary>
public sealed class StandbyPlan(IReadOnlyList<StandbyGroup> groups, StandbyFacts facts)
{
    // The replicas stand still for about as long as the standby lags.
    private const long HandoverLagMs = 10_000, HandoverMs = 60_000, BackOffMs = 30_000;
    private const int ConversionsMost = 3, DoublingsMost = 7;

    /// <summary>Each operation must be proposed alone, so that its refusal concerns no other group.</summary>
    public IReadOnlyList<Operation> Next(ClusterState state)
    {
        var changes = groups.Select(group => Decide(group) is { } change ? group.Change(change) : null)
            .OfType<Operation>().ToLookup(operation => operation.ChangeStandby.Hold is not null);
        // A stop changes how many replicas are available, so the next one needs a new decision.
        return [.. changes[false], .. changes[true].Take(1), .. ForgetRetired(state)];
    }

    /// <summary>Returns the reason why the standby is not promoted without a person, or null if it is.</summary>
    public static string? FailoverObstacle(StandbyGroup group, StandbyFacts facts) =>
        group.Standby is not { } standby ? "it has no standby"
        : (StandbyPlaces.Obstacle(group, facts, standby) ?? StandbyPlaces.Tie(group)) is { } obstacle ? obstacle
        : facts.CopyOn(standby.Id, group) is not { } copy ? $"{standby.Hostname} has no complete copy"
        : group.Policy is not { MaxLossMs: > 0 and var allowedMs } ? "x-orc-standby has no max_loss"
        : Unfenced(group) is { } unfenced ? unfenced
        : facts.LossMs(group, copy) is var lossMs && lossMs > allowedMs
            ? $"up to {Amount.Time(lossMs)} of writes would be lost, and max_loss is {Amount.Time(allowedMs)}"
        : null;

    public static string? Unfenced(StandbyGroup group) => group.Specs.Where(spec => !spec.IsFenced())
        .Select(spec => $"{spec.Name} mounts it without x-orc-standby, so a cut-off node would not stop it")
        .FirstOrDefault();

    /// <summary>Returns the reason why the replicas cannot stop for a handover yet, or null if they can.</summary>
    public static string? HandoverObstacle(StandbyGroup group, StandbyFacts facts) =>
        group.Standby is not { } standby ? "it has no standby"
        : (StandbyPlaces.Obstacle(group, facts, standby) ?? StandbyPlaces.Tie(group)
            ?? facts.ProblemOn(standby.Id, group)) is { } obstacle ? obstacle
        : facts.CopyOn(standby.Id, group) is not { } copy
            || facts.LagMs(copy) > (group.Record.Moves ? HandoverMs : HandoverLagMs)
            ? $"{standby.Hostname} still copies it"
        : !copy.HasImages ? $"{standby.Hostname} still pulls the image"
        : group.Record.Moves || !group.Users.Any(user => user.IsHealthy()) ? null
        : IsBackingOff(group, facts, group.Record.FailedHandovers) ? "the last handover has failed, and the next waits"
        : KeptAvailable(group) ?? FindMovingSlot(group);

    private static bool IsBackingOff(StandbyGroup group, StandbyFacts facts, int attempts) =>
        attempts > 0 && facts.ClusterMs - group.Record.HeldMs < BackOffMs << Math.Min(attempts, DoublingsMost);

    // The slots of a service move in turn, as they do without volumes.
    private static string? FindMovingSlot(StandbyGroup group) =>
        (from id in @group.Users.Select(user => user.ServiceId).Distinct()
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

    private static string? KeptAvailable(StandbyGroup group)
    {
        var leaving = new HashSet<string>(StringComparer.Ordinal);
        foreach (var user in group.Users)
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
        StandbyGroup.HandingOver or StandbyGroup.Converting when group.HasEpochs => EndHold(group),
        not ("" or StandbyGroup.HandingOver or StandbyGroup.Converting) => null,
        _ when group.Policy is null => new() { Drop = true },
        _ when !group.IsOwnerReady => NoteSilence(group) ?? FailOver(group),
        _ => Assign(group) ?? BeginHold(group),
    };

    private ChangeStandby? NoteSilence(StandbyGroup group)
    {
        if (group is not { HasEpochs: true, Owner: { } owner } || group.Record.Silence?.NodeRevision == owner.Revision)
            return null;
        var heardMs = facts.ClusterMs - facts.SilenceOf(owner.Id).Ms;
        return new() { Silence = new() { ClusterMs = heardMs, NodeRevision = owner.Revision } };
    }

    private ChangeStandby? FailOver(StandbyGroup group) =>
        !group.Users.Any() && FailoverObstacle(group, facts) is null
        && facts.SilenceOf(group.OwnerId).Ms >= group.Specs.Max(StableIdentity.GoneAfterMs) ? Promote(group) : null;

    private ChangeStandby Promote(StandbyGroup group) => new()
    {
        Promote = new() { NodeId = group.Record.NodeId, Snapshot = facts.CopyOn(group.Record.NodeId, group)!.Snapshot },
    };

    private ChangeStandby? Assign(StandbyGroup group)
    {
        var nodeId = StandbyPlaces.Choose(group, facts);
        var moves = group.Record.Moves && nodeId == group.Record.NodeId && CanTakeOver(group);
        return group.HasEpochs && group.Copies.Select(copy => copy.Standby)
            .All(known => (known.NodeId, known.Moves) == (nodeId, moves) && known.Policy.Equals(group.Policy))
            ? null : new() { Assign = new() { Policy = group.Policy, NodeId = nodeId, Moves = moves } };
    }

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

    private ChangeStandby? EndHold(StandbyGroup group)
    {
        if (group.Handover > 0 && facts.CopyOn(group.Record.NodeId, group)?.Handover == group.Handover
            && CanTakeOver(group))
            return Promote(group);
        var stoppingMs = group.Specs.Select(spec => spec.DrainMs + StableIdentity.GraceMs(spec)).DefaultIfEmpty().Max();
        var isHandover = group.Held == StandbyGroup.HandingOver && group.MustLeave;
        var goesOn = group is { IsOwnerReady: true, Policy: not null }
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
