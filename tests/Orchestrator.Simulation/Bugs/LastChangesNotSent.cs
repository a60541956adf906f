namespace Orchestrator.Simulation.Bugs;

/// <summary>A volume follows its service as it was when the copy began.</summary>
internal sealed class LastChangesNotSent : Rules
{
    public override bool SendsLastChanges => false;
}
