using Orchestrator.Agent.Standbys;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The standby does not extend the owner's lease.</summary>
internal sealed class NeverExtended : Rules
{
    public override bool TryGrant(LeaseGrants grants, StandbyOrder order) => false;
}
