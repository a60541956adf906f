using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A restored cluster ignores the volumes that its machines report.</summary>
internal sealed class VolumesNotAdopted() : IgnoredOperation(Operation.KindOneofCase.AdoptVolumes);
