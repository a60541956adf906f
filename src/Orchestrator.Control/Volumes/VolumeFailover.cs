using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Promotes a standby although it lacks the last writes, because a user has agreed to that.</summary>
internal sealed class VolumeFailover(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public async Task<FailoverVolumeResponse> RunAsync(
        FailoverVolumeRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var (facts, group) = (work.Sessions.Standbys(), VolumeLookup.Group(store.State, request.Name));
        VolumeLookup.CheckRight(caller, Right.Own, group);
        var (node, copy) = FindCopy(group, facts);
        var answer = Describe(group, facts, node, copy);
        if (request.Token.Length == 0)
            return answer;
        if (request.Token != answer.Token)
            throw Refusals.Precondition($"volume {group.Names}: its nodes have changed meanwhile; try again");
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        await using var holds = new VolumeHolds(changes, store);
        if (group.IsOwnerReady)
            await holds.TakeAsync(group.Volumes.Select(v => v.Name), group.Owner!, "fails over", true, cancellation);
        var held = group.IsOwnerReady ? VolumeLookup.Group(store.State, request.Name) : group;
        await holds.EndAsync([held.Change(new() { Promote = new() { NodeId = node.Id, Snapshot = copy.Snapshot } })]);
        return answer;
    }

    internal static (Node, PooledVolume) FindCopy(StandbyGroup group, StandbyFacts facts)
    {
        var name = group.Volumes[0].Name;
        if (group.Doubt is { Kind: DataObstacleKind.Rival } rival)
            throw Refusals.Precondition(rival.ToString());
        if (group.IsOwnerReady && facts.ProblemOn(group.OwnerId, group) is null
            && group.Doubt is not { Kind: DataObstacleKind.Behind })
            throw Refusals.Precondition(
                $"volume {name} needs no failover, because {group.OwnerName} is up; `orc volume "
                + $"move {name} {group.Standby?.Hostname ?? "NODE"} --stop` loses nothing");
        if (LeaseRecalls.FindUnknownLease(group) is { } lease)
            throw Refusals.Precondition($"volume {name}: {lease}");
        if (!group.IsOwnerReady && group.Users.FirstOrDefault() is { } user)
            throw Refusals.Precondition($"volume {name}: {StableIdentity.NameOf(user)} may still write to it on "
                + $"{group.OwnerName}; " + (LeaseExtensions.SilentExtender(group.State, user) is { } silent
                    ? $"{silent} may extend its lease; if {group.OwnerName} is off, run `orc node rm --force "
                        + $"{group.OwnerName}` first"
                    : $"try again in {Amount.Time(LeaseLeftMs(group, facts))}, after its lease"));
        if (LeaseRecalls.MayServe(group, facts))
            throw Refusals.Precondition(
                $"volume {name}: {group.OwnerName} may still serve it; try again after its lease, or switch that node "
                + $"off and run `orc node rm --force {group.OwnerName}`");
        if (!group.IsOwnerReady && LeaseRecalls.MayKeepUnclaimed(group))
            throw Refusals.Precondition(
                $"volume {name}: a replica from before the restore may still write to it on {group.OwnerName}; try "
                + $"again after its lease, or switch that node off and run `orc node rm --force {group.OwnerName}`");
        return facts.Holders(group).ToList() is [var best, ..] ? best : throw Refusals.Precondition(
            $"volume {name}: no connected node has a complete copy; `orc volume history {name}` lists older snapshots");
    }

    private static long LeaseLeftMs(StandbyGroup group, StandbyFacts facts) =>
        Math.Max(1000, group.Specs.Max(StableIdentity.GoneAfterMs) - facts.SilenceOf(group.OwnerId).Ms);

    private static FailoverVolumeResponse Describe(StandbyGroup group, StandbyFacts facts, Node node, PooledVolume copy)
    {
        string?[] warnings =
        [
            StandbyPlaces.Obstacle(group, facts, node), StandbyPlaces.Tie(group), StandbyPlan.Unfenced(group),
            group.Doubt is { Kind: DataObstacleKind.Unconfirmed } doubt ? doubt.Problem : null,
        ];
        return new()
        {
            Volumes = { group.Volumes.Select(volume => volume.Name) }, From = group.OwnerName, To = node.Hostname,
            AgeMs = facts.LagMs(copy), LossMs = facts.LossMs(group, copy), Warnings = { warnings.OfType<string>() },
            // The answer holds no longer if the owner was back meanwhile, because it has then taken more writes.
            Token = FormattableString.Invariant($"{node.Id}.{copy.Epoch}.{group.Owner?.StatusSinceMs}"),
        };
    }
}
