using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Planning;

/// <summary>An overlay whose directories are reached through mounts with mapped ids.</summary>
/// <param name="Path">The directory on which the overlay is mounted.</param>
/// <param name="Overlay">The directories, as paths through the descriptors.</param>
/// <param name="Trees">The descriptors of the mapped mounts.</param>
public sealed record MappedRoot(string Path, OverlayConfig Overlay, IReadOnlyList<int> Trees);
