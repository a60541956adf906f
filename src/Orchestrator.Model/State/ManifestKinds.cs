namespace Orchestrator.Model.State;

/// <summary>Distinguishes indexes, which list an image for each platform, from the manifests of single
/// images.</summary>
public static class ManifestKinds
{
    private const string OciIndex = "application/vnd.oci.image.index.v1+json",
        DockerList = "application/vnd.docker.distribution.manifest.list.v2+json";

    public static bool IsIndex(RegistryManifest manifest) => manifest.MediaType is OciIndex or DockerList;

    /// <summary>Returns the digests of the manifests that an index contains, each once.</summary>
    public static IEnumerable<string> ContainedIn(RegistryManifest manifest) =>
        !IsIndex(manifest) ? []
        : manifest.References.Where(r => !r.Optional).Select(r => r.Digest).Distinct(StringComparer.Ordinal);

    /// <summary>Returns the manifests that an index contains and the repository does not have.</summary>
    /// <param name="repository">The repository, or null if it has no manifests yet.</param>
    /// <param name="index">The index.</param>
    public static IEnumerable<string> MissingIn(Repository? repository, RegistryManifest index) =>
        ContainedIn(index).Where(digest => repository?.Manifests.ContainsKey(digest) != true);

    /// <summary>Returns the size of the manifest with its content. For an index, the content of its manifests is not
    /// included.</summary>
    public static long SizeOf(RegistryManifest manifest) =>
        manifest.Size + manifest.References.Where(r => !r.Optional).Sum(r => r.Size);
}
