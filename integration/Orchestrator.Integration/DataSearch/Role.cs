namespace Orchestrator.Integration.DataSearch;

/// <summary>Names a worker by what it is for a volume at the moment of an event.</summary>
internal enum Role
{
    Owner,

    /// <summary>The standby, or another worker if the volume has none.</summary>
    Standby,

    /// <summary>A worker without a copy, or the standby if there is no such worker.</summary>
    Other,
}
