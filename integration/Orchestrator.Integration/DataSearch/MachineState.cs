namespace Orchestrator.Integration.DataSearch;

internal enum MachineState
{
    Up,

    /// <summary>Only orcd has ended.</summary>
    Stopped,

    /// <summary>The machine has no power, but the lab still holds its mounts.</summary>
    Off,

    /// <summary>The machine has no power, and only its disk is left.</summary>
    Reset,
}
