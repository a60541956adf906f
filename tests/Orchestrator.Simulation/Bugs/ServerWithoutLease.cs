using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A primary node that is cut off serves its shared volume for ever.</summary>
internal sealed class ServerWithoutLease : Rules
{
    public override bool HasLease(ServedVolume order) => false;
}
