using Orchestrator.Model;

namespace Orchestrator.Simulation.Bugs;

/// <summary>The command that a waiting service names does not help.</summary>
internal sealed class ChoiceIgnored() : IgnoredOperation(Operation.KindOneofCase.KeepVolume);
