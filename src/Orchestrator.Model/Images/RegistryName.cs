namespace Orchestrator.Model.Images;

/// <summary>An image in the cluster's registry.</summary>
/// <param name="Repository">The name of the repository.</param>
/// <param name="Tag">The tag, or empty if the reference names a digest.</param>
/// <param name="Digest">The digest of the manifest, or empty if the registry does not have this image.</param>
public sealed record RegistryName(string Repository, string Tag, string Digest);
