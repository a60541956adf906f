namespace Orchestrator.Integration.DataSearch;

/// <summary>Says when the machines of a step are repaired.</summary>
internal enum Outage
{
    Short,

    /// <summary>The cluster has time to react.</summary>
    Long,

    /// <summary>The cluster has time to react, and the operator follows the advice for services that wait.</summary>
    Decided,
}
