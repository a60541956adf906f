using Orchestrator.Model;

namespace Orchestrator.Simulation.Machines;

/// <summary>The kernel's server of a shared volume. It outlives the agent, and closes by itself.</summary>
/// <param name="OpenUntilMs">The end of its lease, by the machine's clock.</param>
internal sealed record SimulatedNfsServer(VolumeServer Id, long OpenUntilMs, IReadOnlySet<string> Clients);
