using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Without failures, a start-first service that has served always has a backend, and each backend whose
/// program works listens on the port of the entry.</summary>
internal sealed class ReadyEntries(SimulatedCluster cluster) : Invariant(cluster)
{
    private bool _hasServed;

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (!ReleaseStory.IsGentle(Cluster) || Cluster.CalmSinceMs is not null
            || entry.State.Services.GetValueOrDefault($"{ReleaseStory.Stack}/web") is not { } web)
            return;
        if (!(_hasServed |= !web.IsUnderWay()))
            return;
        var endpoint = Cluster.Rules.Endpoint(entry.State, web)!;
        var (port, backends) = (endpoint.Ports[0].Target, endpoint.Networks.SelectMany(n => n.Backends).ToList());
        if (backends.Count == 0)
            throw Violation($"{web.Id} has no backend at revision {entry.Revision}");
        foreach (var container in backends.Select(each => Cluster.Machine(each.NodeId)!.Containers[each.ReplicaId]))
            if (SimulatedProgram.KindOf(container.Image) is SimulatedProgram.Good or SimulatedProgram.Slow
                && !container.OpenPorts.Contains(port))
                throw Violation($"{web.Id} leads to port {port} of {container.Id}, which does not listen there");
    }
}
