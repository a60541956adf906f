using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A removal without --force deletes each copy that no replica uses at the moment.</summary>
internal sealed class NeededFilesRemoved : Rules
{
    public override DataObstacle? WhyNotDelete(ClusterState state, Volume volume, string nodeId) => null;
}
