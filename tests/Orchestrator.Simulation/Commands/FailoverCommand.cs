using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Commands;

internal sealed class FailoverCommand(string name) : VolumeCommand
{
    public override string Text => $"volume failover {name}";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var group = VolumeLookup.Group(call.State, name);
        var (node, copy) = VolumeFailover.FindCopy(group, call.Facts);
        foreach (var volume in group.IsOwnerReady ? group.Volumes : [])
            yield return call.Hold(volume.Name, group.OwnerId);
        var copies = call.Cluster.Machine(node.Id)!.Pool.Copies;
        foreach (var volume in group.Volumes)
            call.Cluster.Records.Confirm(volume.Name, copies.GetValueOrDefault(volume.Name)?.Records ?? [], node.Id);
        var promotion = new StandbyPromotion { NodeId = node.Id, Snapshot = copy.Snapshot };
        var held = group.IsOwnerReady ? VolumeLookup.Group(call.State, name) : group;
        yield return call.Propose(held.Change(new ChangeStandby { Promote = promotion }));
    }
}
