using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Commands;

/// <summary>Restores a volume from a backup, which has the older half of its records.</summary>
/// <param name="name">The volume.</param>
/// <param name="nodeId">The node that gets the files. Empty: the node that has the volume.</param>
/// <param name="holderId">The node whose copy is replaced, if the volume has several.</param>
internal sealed class RestoreCommand(string name, string nodeId, string holderId = "") : VolumeCommand
{
    public override string Text => $"volume restore {name} FILE --stop --node '{nodeId}'";

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var (_, node, replaced) = RestorePlace.Of(call.State, name, holderId, nodeId);
        if (replaced is not null)
            yield return call.Hold(name, replaced.Id);
        var owed = call.Cluster.Records.Owed(name);
        var backup = owed[..(owed.Count / 2)];
        if (call.Reach(node.Id).Uses(name))
            throw CommandCall.Refusal("a container uses the volume");
        var arrival = call.Send(node.Id, backup);
        call.Cluster.Records.Confirm(name, backup, node.Id);
        yield return call.Propose(replaced is null || replaced.Id == node.Id
            ? new Operation { PutVolume = new PutVolume { Name = name, NodeId = node.Id, Arrival = arrival } }
            : new Operation
            {
                ReleaseVolume = new ReleaseVolume
                {
                    Name = name, NodeId = replaced.Id, MovedTo = node.Id, Arrival = arrival,
                },
            });
        call.Reach(node.Id).Pool.TrySettle(name, arrival);
    }
}
