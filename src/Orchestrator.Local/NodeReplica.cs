using Orchestrator.DockerSpecs;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>A replica that the cluster has assigned to this machine.</summary>
internal sealed record NodeReplica(Assignment Assignment, Observed Observed, Container? Container, string NodeId)
{
    public string Id => Assignment.ReplicaId;

    public Container? Running => Container is { State: ContainerState.Running } ? Container : null;

    public string Name => $"{Service}.{Assignment.Slot}.{SwarmNames.IdOf("task", Id)}";

    private string Service => SwarmNames.NameOf(Assignment.Stack, Assignment.Service, Assignment.Spec);

    // The spec of a preview from an earlier release still has the labels of its parent.
    private Dictionary<string, string> OwnLabels =>
        PreviewLabels.Of(Assignment.Stack, Assignment.Spec.Container.Labels);

    public Dictionary<string, string> Labels => new(OwnLabels)
    {
        [SwarmNames.StackLabel] = Assignment.Stack,
        [SwarmNames.TaskLabel] = SwarmNames.IdOf("task", Id),
        ["com.docker.swarm.task.name"] = Name,
        ["com.docker.swarm.service.name"] = Service,
        ["com.docker.swarm.service.id"] = SwarmNames.IdOf("service", Assignment.ServiceId),
        ["com.docker.swarm.node.id"] = SwarmNames.IdOf("node", NodeId),
        ["com.docker.compose.project"] = Assignment.Stack,
        ["com.docker.compose.service"] = Assignment.Service,
    };
}
