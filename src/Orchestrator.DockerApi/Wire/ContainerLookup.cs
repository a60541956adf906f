using Orchestrator.Display;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Finds the container that a request names, among those that the caller may see.</summary>
internal static class ContainerLookup
{
    public static LocalContainer Find(this MachineUseCases machine, DockerCall call) =>
        machine.Containers.Find(call.Name, call.Rights.OnlyStack);

    public static LocalContainer FindRunning(this MachineUseCases machine, DockerCall call) =>
        machine.Find(call) is var found && ContainerWords.HasProcess(found) ? found
        : throw DockerException.Conflict($"container {found.Id} is not running");

    /// <summary>Refuses replicas, because the cluster would undo the change.</summary>
    public static LocalContainer FindLocal(this MachineUseCases machine, string name) =>
        name.Length == 0 ? throw DockerException.Invalid("invalid name or ID supplied: \"\"; name a container")
        : machine.Containers.Find(name) is var found && !machine.Containers.IsReplica(found.Id) ? found
        : throw DockerException.Conflict(
            $"container {found.Name} is a replica, which the cluster manages; change its service instead");
}
