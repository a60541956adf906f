using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Running;

/// <summary>Ends the trace of a failed run with the nodes, volumes, services and replicas.</summary>
internal static class LastState
{
    public static void Write(Trace trace, ClusterState state)
    {
        foreach (var node in state.Nodes.Values)
            trace.Write("state", $"{node.Id} is {node.Status} and {node.Availability}, with {node.Labels}");
        foreach (var volume in state.Volumes.Values)
            trace.Write("state", $"{volume}");
        foreach (var service in state.Services.Values.Where(each => each.Run is null))
        {
            trace.Write("state", $"{service.Id} of {service.SpecRevision}: {SpecChoice.Describe(service.Spec)}");
            trace.Write("state", $"{service.Id} has {service.Rollout} and {service.VirtualIps}");
            foreach (var replica in state.ReplicasOf(service.Id).All)
                trace.Write("state", $"{service.Id}.{replica.Slot} {Describe(replica)}");
        }
    }

    public static string Describe(Replica replica) =>
        $"{replica.Id} of {replica.SpecRevision} ({replica.Spec.Container.Image}) {replica.Desired} {replica.State()} "
        + $"{replica.Observed.Health} on '{replica.NodeId}' '{replica.Message}' '{replica.Observed.Message}' "
        + replica.Observed.Addresses;
}
