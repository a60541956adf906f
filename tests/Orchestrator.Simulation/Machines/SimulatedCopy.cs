using System.Collections.Immutable;
using Orchestrator.Engine.Volumes.Pool;

namespace Orchestrator.Simulation.Machines;

/// <summary>A standby's last good copy. The name of its snapshot is the true time at which it was made.</summary>
internal sealed record SimulatedCopy(GoodCopy Good, ImmutableList<DataRecord> Records);
