using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>A volume that is restored together with the others of its group.</summary>
/// <param name="Read">Names a snapshot or replaced files.</param>
/// <param name="Source">The node that has them.</param>
/// <param name="Place">The volume and the node that get them.</param>
/// <param name="AtMs">The time that the files show.</param>
internal sealed record RestorePart(VolumeCall Read, Node Source, RestorePlace Place, long AtMs)
{
    public string Arrival { get; init; } = "";
}
