namespace Orchestrator.Model.State;

/// <summary>The manifests that one node has or shall fetch for the cluster's registry.</summary>
public sealed class NodeManifests
{
    internal static NodeManifests None { get; } = new();

    /// <summary>The names of the repositories that have each manifest, by the digest of the manifest.</summary>
    public NameSets Repositories { get; private init; } = NameSets.None;

    /// <summary>The size of all content. Blobs that several manifests share are counted several times.</summary>
    public long Bytes { get; private init; }

    internal NodeManifests Add(RegistryManifest manifest) => new()
    {
        Repositories = Repositories.Add(manifest.Digest, manifest.Repository),
        Bytes = Bytes + (Repositories.Of(manifest.Digest).IsEmpty ? ManifestKinds.SizeOf(manifest) : 0),
    };

    internal NodeManifests Remove(RegistryManifest manifest)
    {
        var rest = Repositories.Remove(manifest.Digest, manifest.Repository);
        return new()
        {
            Repositories = rest,
            Bytes = Bytes - (rest.Of(manifest.Digest).IsEmpty ? ManifestKinds.SizeOf(manifest) : 0),
        };
    }
}
