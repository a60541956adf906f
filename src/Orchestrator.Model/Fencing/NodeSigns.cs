namespace Orchestrator.Model.Fencing;

/// <summary>Holds the signs of life that the leader and other machines have seen of a node.</summary>
public readonly record struct NodeSigns(string NodeId, Silence Silence)
{
    /// <summary>Only a node with a session can become ready, because it must first report its replicas.</summary>
    public bool HasSession { get; init; }

    /// <summary>True if its agent restarts as announced. Its containers run meanwhile.</summary>
    public bool IsRestarting { get; init; }

    /// <summary>True if its session went through a follower that the leader has lost since.</summary>
    public bool HasLostServer { get; init; }

    public Reach Reach { get; init; }
}
