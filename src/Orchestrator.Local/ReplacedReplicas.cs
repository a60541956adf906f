using Orchestrator.Engine.Containers;

namespace Orchestrator.Local;

/// <summary>Finds the containers of replicas that remain only for their logs, and so need no image.</summary>
internal static class ReplacedReplicas
{
    /// <summary>The newest container of each service is never among them. A stopped service or a job would otherwise
    /// lose the image of its next start.</summary>
    /// <returns>The ids of the containers.</returns>
    public static HashSet<string> Find(IEnumerable<NodeReplica> replicas) =>
    [
        .. from replica in replicas
           where replica.Container is not null
           group replica.Container by replica.Assignment.ServiceId into service
           from Container older in service.OrderByDescending(container => container.Record.CreatedAtUnixMs).Skip(1)
           where older.IsReleased
           select older.Id,
    ];
}
