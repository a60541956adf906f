using Orchestrator.Agent.Replicas;

namespace Orchestrator.Agent.Local.UseCases;

/// <summary>Finds a replica by its whole id, and otherwise a container of this machine.</summary>
internal sealed class ContainerNames(LocalTable table, ReplicaTable replicas)
{
    public NamedContainer Find(string name) => FindReplica(name) ?? NamedContainer.Of(table.Find(name));

    public NamedContainer? FindReplica(string id) =>
        replicas.All.FirstOrDefault(r => r.Id == id) is { } replica ? NamedContainer.Of(replica) : null;
}
