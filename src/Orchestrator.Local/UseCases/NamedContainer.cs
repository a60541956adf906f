using Orchestrator.Engine.Containers;

namespace Orchestrator.Local.UseCases;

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

    public static NamedContainer Of(NodeReplica replica, ContainerEngine engine) => new(
        replica.Id, $"{replica.Assignment.Stack}/{replica.Assignment.Service}.{replica.Assignment.Slot}",
        replica.Assignment.Spec.NetworkMode != "host",
        () => engine.Find(replica.Id) is { State: ContainerState.Running } container ? container : null);
}
