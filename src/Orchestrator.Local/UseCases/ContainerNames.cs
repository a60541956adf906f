namespace Orchestrator.Local.UseCases;

/// <summary>Finds a replica by its whole id, and otherwise a container of this machine.</summary>
internal sealed class ContainerNames(LocalTable table, Func<IEnumerable<NodeReplica>> replicas)
{
    public IEnumerable<NodeReplica> Replicas => replicas();

    public NamedContainer Find(string name) => FindReplica(name) ?? NamedContainer.Of(table.Find(name));

    public NamedContainer? FindReplica(string id) =>
        Replicas.FirstOrDefault(r => r.Id == id) is { } replica ? NamedContainer.Of(replica, table.Around.Engine)
            : null;
}
