using Orchestrator.Model.Standbys;

namespace Orchestrator.Model.Planning;

/// <summary>The promotion of a standby in a forecast.</summary>
/// <param name="LossMs">The longest time whose writes are lost. It is 0 for a handover.</param>
internal sealed record ImaginedFailover(StandbyGroup Group, Node To, long LossMs)
{
    public static ImaginedFailover Of(ChangeStandby change, IEnumerable<StandbyGroup> groups, StandbyFacts facts)
    {
        var group = groups.First(each => each.OwnerId == change.OwnerId && each.Has(change.Volumes[0].Name));
        var lossMs = group.IsOwnerReady ? 0 : facts.LossMs(group, facts.CopyOn(change.Promote.NodeId, group)!);
        return new ImaginedFailover(group, group.State.Nodes[change.Promote.NodeId], lossMs);
    }
}
