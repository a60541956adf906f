using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

/// <summary>Gets a verified blob from another machine, or else by the given download.</summary>
/// <param name="image">The digest by which the image was requested.</param>
/// <param name="blob">The blob. Its size is -1 if it is not known.</param>
public delegate Task SharedBlobSource(
    Digest image, Descriptor blob, Stream destination, IProgress<long> progress, BlobSource download,
    CancellationToken cancellation);
