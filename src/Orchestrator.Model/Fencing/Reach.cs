namespace Orchestrator.Model.Fencing;

/// <summary>Tells whether other nodes can connect to a node that the leader does not hear.</summary>
public enum Reach
{
    /// <summary>None was asked, or none has answered.</summary>
    Unknown,

    /// <summary>At least one has just connected to it.</summary>
    Reached,

    /// <summary>Those that have answered cannot connect to it.</summary>
    Unreached,
}
