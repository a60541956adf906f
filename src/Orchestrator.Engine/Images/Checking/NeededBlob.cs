using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images.Checking;

/// <summary>A blob that a store must have.</summary>
/// <param name="Blob">The blob. Its size is -1 if it is not known.</param>
/// <param name="Image">The name of an image that needs it.</param>
/// <param name="Source">Gets the blob again.</param>
public sealed record NeededBlob(Descriptor Blob, string Image, BlobSource Source);
