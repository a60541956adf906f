using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Commands;

internal sealed class MoveCommand(string name, string toId, string holderId = "") : VolumeCommand
{
    public override string Text => $"volume move {name} {toId} --stop";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var (volume, copy, from) = VolumeLookup.Copy(call.State, name, holderId);
        if (volume.On(toId) is { LeftBehind: false } || from.Status != NodeStatus.NodeReady || copy.LeftBehind
            || call.State.Nodes.GetValueOrDefault(toId)
                is not { Status: NodeStatus.NodeReady, Availability: Availability.Active } to)
            throw CommandCall.Refusal("one of the nodes does not allow it");
        if (DataRules.WhyNotStart(call.State, volume, copy) is { NeedsDecision: true } doubt)
            throw CommandCall.Refusal(doubt.ToString());
        var group = copy.Standby is null ? null : StandbyGroups.Find(call.State, name);
        var hasHandover = group is not null && call.Facts.ProblemOn(group.OwnerId, group) is null;
        foreach (var step in hasHandover ? HandOver(call, group!, to) : Copy(call, copy))
            yield return step;
    }

    private static IEnumerable<Func<bool>> HandOver(CommandCall call, StandbyGroup group, Node to)
    {
        if (group.Held.Length > 0 || StandbyPlaces.Obstacle(group, call.Facts, to) is not null)
            throw CommandCall.Refusal("there can be no handover now");
        var standby = new VolumeStandby { Policy = group.Policy, NodeId = to.Id, Moves = true };
        yield return call.Propose(group.Change(new ChangeStandby { Assign = standby }));
    }

    private IEnumerable<Func<bool>> Copy(CommandCall call, VolumeCopy copy)
    {
        var fromId = copy.NodeId;
        yield return call.Hold(name, fromId);
        var source = call.Reach(fromId);
        if (VolumeLookup.Copy(call.State, name, fromId).Copy.Arrival != copy.Arrival || source.Uses(name)
            || !source.Pool.TrySettle(name, copy.Arrival))
            throw CommandCall.Refusal($"the files on {fromId} are missing or used");
        var arrival = call.Send(toId, source.Pool.Files[name].Records);
        yield return call.Propose(new Operation
        {
            ReleaseVolume = new ReleaseVolume { Name = name, NodeId = fromId, MovedTo = toId, Arrival = arrival },
        });
        call.TryReach(toId)?.Pool.TrySettle(name, arrival);
        yield return call.RemoveOld(name, fromId);
    }
}
