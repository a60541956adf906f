using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A standby takes over from an owner that was stopped in order, and lacks its last writes.</summary>
internal sealed class StopNotAnnounced() : IgnoredOperation(Operation.KindOneofCase.AnnounceStop);
