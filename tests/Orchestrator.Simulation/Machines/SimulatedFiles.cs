using System.Collections.Immutable;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Machines;

/// <summary>The files of a volume, with the notes that a node keeps beside them.</summary>
internal sealed record SimulatedFiles(string Arrival, ImmutableList<DataRecord> Records, DataIdentity? Identity = null)
{
    public StoredVolume Describe(string name) =>
        new StoredVolume { Name = name, Arrival = Arrival, Identity = Identity };
}
