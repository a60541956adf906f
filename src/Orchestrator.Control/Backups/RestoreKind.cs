namespace Orchestrator.Control.Backups;

/// <summary>Tells what has become of the cluster whose backup a server restores.</summary>
public enum RestoreKind
{
    /// <summary>Its servers are lost, and its workers may return with their replicas.</summary>
    Servers,

    /// <summary>All of its machines are lost, so the stacks wait for their data.</summary>
    Everything,

    /// <summary>It still runs. The restored cluster knows none of its workers, and does nothing by itself that the
    /// outside would notice.</summary>
    Drill,
}
