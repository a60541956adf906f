namespace Orchestrator.Integration.DataSearch;

/// <summary>The faults and the commands of operators that a story consists of.</summary>
internal enum Act
{
    PowerLoss,
    Cut,

    /// <summary>All machines lose their power, and the target returns later than the others.</summary>
    Blackout,
    ServerLoss,
    ServerCut,
    OlderDisk,

    /// <summary>The agent stops in order, and its containers run on.</summary>
    AgentStop,

    /// <summary>The agent stops in order, and then the machine is switched off.</summary>
    Shutdown,

    /// <summary>A machine fails and is removed. It joins again with its disk.</summary>
    RemoveNode,

    /// <summary>A machine fails and is removed. It joins again with an empty disk.</summary>
    ScrapNode,

    /// <summary>A machine leaves without --force. It joins again with an empty disk.</summary>
    Leave,
    RestoreCluster,
    Drain,
    Activate,
    Move,
    Failover,
    RestoreSnapshot,
    RestoreFile,
    RemoveVolume,
    Prune,
    Rename,
    Undo,
    RemoveStack,
}
