namespace Orchestrator.Simulation.Machines;

/// <summary>A write that a program has acknowledged to its client. Each one is an object of its own.</summary>
internal sealed class DataRecord(long atMs)
{
    public long AtMs => atMs;
}
