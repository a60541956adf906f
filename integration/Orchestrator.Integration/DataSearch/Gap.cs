namespace Orchestrator.Integration.DataSearch;

/// <summary>Says when an event follows the one before it.</summary>
internal enum Gap
{
    During,
    RightAfter,

    /// <summary>The cluster has reacted: each service runs again or says why it waits.</summary>
    Later,
}
