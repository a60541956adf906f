namespace Orchestrator.Model.Volumes;

/// <summary>Tells what the written files of a mount mean for their replica. <see cref="DataTies"/> decides it.
/// </summary>
public enum DataTie
{
    /// <summary>The files are dispensable, so the replica may start without them.</summary>
    Ephemeral,

    /// <summary>The files follow each planned move. After the loss of their node, the replica starts without them.
    /// </summary>
    Follows,

    /// <summary>The files follow each planned move, and the replica waits for a lost node.</summary>
    Ties,
}
