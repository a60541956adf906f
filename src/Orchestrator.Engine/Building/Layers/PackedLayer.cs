using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Layers;

/// <param name="DiffId">The digest of the layer's uncompressed tar file.</param>
/// <param name="Bytes">The size of the uncompressed tar file.</param>
/// <param name="Blob">Completes with the compressed layer.</param>
internal sealed record PackedLayer(Digest DiffId, long Bytes, Task<Descriptor> Blob)
{
    /// <summary>True if the layer has no files.</summary>
    public bool IsEmpty => Bytes <= LayerPacking.EmptyBytes;
}
