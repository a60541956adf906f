using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Agent.Local.UseCases;

/// <summary>A container of this machine or a replica, for the commands that treat both alike.</summary>
/// <param name="Id">The id of the container.</param>
/// <param name="Name">The name for users.</param>
/// <param name="HasOwnNetwork">False if the container uses the machine's network.</param>
/// <param name="FindRunning">Returns the container, or null while it does not run.</param>
internal sealed record NamedContainer(string Id, string Name, bool HasOwnNetwork, Func<Container?> FindRunning)
{
    public Container Running => FindRunning() ?? throw LocalRefusal.Conflict($"container {Name} does not run");

    public static NamedContainer Of(LocalRunner runner) => new(
        runner.Id, runner.Name, runner.Record.Spec.Network != "host",
        () => runner.IsRunning ? runner.Run?.Container : null);

    public static NamedContainer Of(ReplicaRunner runner) => new(
        runner.Id, $"{runner.Assignment.Stack}/{runner.Assignment.Service}.{runner.Assignment.Slot}",
        runner.Assignment.Spec.NetworkMode != "host",
        () => runner.Container is Container { State: ContainerState.Running } container ? container : null);
}
