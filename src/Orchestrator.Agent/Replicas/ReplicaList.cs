using Orchestrator.Engine.Containers;
using Orchestrator.Local;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Lists the cluster's replicas on this machine so that local users see them without a login to the
/// cluster.</summary>
internal sealed class ReplicaList(ReplicaTable table, string nodeId, string hostname)
{
    public string Hostname => hostname;

    /// <param name="all">If true, replicas that have ended are listed, too.</param>
    public IEnumerable<Replica> Get(bool all) => table.All.Select(Describe).Where(r => all || r.IsLive());

    public IEnumerable<NodeReplica> WithContainers() => table.All.Select(
        runner => new NodeReplica(runner.Assignment, runner.Observed, runner.Container as Container, nodeId));

    private Replica Describe(ReplicaRunner runner)
    {
        var assignment = runner.Assignment;
        return new()
        {
            Id = assignment.ReplicaId,
            ServiceId = assignment.ServiceId,
            Stack = assignment.Stack,
            Service = assignment.Service,
            Slot = assignment.Slot,
            Desired = assignment.Desired,
            Spec = assignment.Spec,
            NodeId = nodeId,
            Observed = runner.Observed,
        };
    }
}
