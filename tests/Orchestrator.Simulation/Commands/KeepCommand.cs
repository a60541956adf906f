using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Commands;

internal sealed class KeepCommand(string name, string nodeId) : VolumeCommand
{
    public override string Text => $"volume keep {name} --node {nodeId}";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var state = call.State;
        var volume = VolumeLookup.Copy(state, name, nodeId).Volume;
        var volumes = CopyChoice.Together(state, volume, nodeId);
        var found = volumes.ConvertAll(each => Examine(call, each));
        if (found[0] is null)
            throw CommandCall.Refusal($"node {nodeId} has no files of volume {volume.Name}");
        var keeps = found.OfType<KeepVolume>().ToList();
        volumes.RemoveAll(each => !keeps.Exists(keep => keep.Name == each.Name));
        VolumeChoice.CheckDoubt(state, volume, keeps[0]);
        foreach (var each in volumes)
            foreach (var other in CopyChoice.GivenUpFor(each, each.On(nodeId)!))
                yield return call.Hold(each.Name, other.NodeId);
        var files = call.Cluster.Machine(nodeId)!.Pool.Files;
        foreach (var each in volumes)
            call.Cluster.Records.Confirm(each.Name, files.GetValueOrDefault(each.Name)?.Records ?? [], nodeId);
        yield return call.Propose([.. keeps.Select(keep => new Operation { KeepVolume = keep })]);
    }

    private KeepVolume? Examine(CommandCall call, Volume volume)
    {
        var (copy, pool) = (volume.On(nodeId)!, call.Reach(nodeId).Pool);
        if (copy.Held.Length > 0)
            throw CommandCall.Refusal($"volume {volume.Name} {copy.Held}");
        pool.TrySettle(volume.Name, copy.Arrival);
        return pool.Files.GetValueOrDefault(volume.Name) is { } files
            ? new KeepVolume { Name = volume.Name, NodeId = nodeId, Arrival = files.Arrival, Found = files.Identity }
            : null;
    }
}
