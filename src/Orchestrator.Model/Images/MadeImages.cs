using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>The images of services that a node has built, loaded or imported. Each is recorded as a manifest of the
/// cluster's registry while a version of a service names it, so that it gets spare copies. A node has an index
/// only for its own platform. So the record of an index has the content of one platform, and names the manifests of the
/// others as optional content. Each of these gets a record of its own.</summary>
public static class MadeImages
{
    /// <summary>Clients of the registry cannot reach this repository, because its name is invalid for them.</summary>
    public const string Repository = "_made-images";

    /// <summary>The references of such a manifest are all other documents and layers of the image.</summary>
    public const string MediaType = "application/vnd.orchestrator.made-image";

    public static bool Has(ClusterState state, string digest) => state.Registry.Find(Repository, digest) is not null;

    /// <summary>Returns the operations that record the images which have no live copy so far.</summary>
    /// <param name="nodes">The reports of the connected nodes by node id.</param>
    /// <param name="users">The containers of services.</param>
    /// <param name="complete">Returns the complete form of an image's name.</param>
    public static IReadOnlyList<Operation> Record(
        ClusterState state, IReadOnlyDictionary<string, SharingNode> nodes, IEnumerable<ContainerSpec> users,
        Func<string, string> complete)
    {
        var reported = (from node in nodes
                        where state.Nodes.ContainsKey(node.Key)
                        from image in node.Value.Images
                        where image.BlobSizes.Count == image.Blobs.Count && image.Blobs.Contains(image.Digest)
                        orderby node.Key
                        select new FoundImage(image, node.Key)).ToLookup(found => found.Image.Digest);
        var puts = from user in users
                   let made = reported[user.ImageDigest]
                       .Where(found => found.Image.IsMade || HasMadeName(found.Image, complete(user.Image))).ToList()
                   from found in made
                   let whole = state.Registry.Find(Repository, user.ImageDigest) ?? ManifestOf(made[0].Image)
                   let manifest = PartOf(whole, found.Image)
                   where manifest is not null
                   where state.Registry.Find(Repository, manifest.Digest)?.NodeIds.Any(nodes.ContainsKey) != true
                   select new PutManifest { Manifest = manifest, NodeId = found.NodeId };
        return
        [
            .. puts.DistinctBy(put => put.Manifest.Digest).Where(put => RegistryRules.Error(put) is null)
                .Take(RegistryRules.ManifestsMost - state.Registry.Manifests)
                .Select(put => new Operation { PutManifest = put }),
        ];
    }

    /// <summary>Returns the platforms for which a connected node has an image, or the cluster keeps a copy.</summary>
    public static IReadOnlyList<string> PlatformsOf(
        ClusterState state, IReadOnlyDictionary<string, SharingNode> nodes, string digest) =>
    [
        .. ImageNames.CopiesOf(nodes, digest).Select(image => image.Platform),
        .. PlatformImages.PlatformsOf(state, Repository, digest),
    ];

    /// <summary>Returns whether a service keeps its index, because that contains the built image, and no active node
    /// could run another part. Otherwise an apply would replace all replicas while the only arm64 node restarts.
    /// </summary>
    public static bool StandsFor(ClusterState state, ServiceSpec known, ServiceSpec next, NodeImage built) =>
        known.ImagePlatforms.Count > 1
        && state.Registry.Find(Repository, known.Container.ImageDigest) is { } index
        && index.References.Any(part => part.Digest == built.Digest)
        && SpecPlatforms.Of(
                state.Nodes.Values.Where(node => CopyRules.IsLive(node) && NodeRules.Asks(next, node, state.Cluster)))
            .SequenceEqual(SpecPlatforms.Normalize([built.Platform]));

    /// <summary>Returns the record of an image, and those of its other platforms.</summary>
    internal static IEnumerable<RegistryManifest> RecordsOf(ClusterState state, string digest) =>
        state.Registry.Find(Repository, digest) is not { } whole ? []
        : whole.References.Where(part => part.Optional).Select(part => state.Registry.Find(Repository, part.Digest))
            .OfType<RegistryManifest>().Prepend(whole);

    // Returns the record with the content that a node has of an image, or null if the image's record does not name it.
    private static RegistryManifest? PartOf(RegistryManifest whole, NodeImage image)
    {
        var named = whole.References.FirstOrDefault(part => part.Digest == image.ManifestDigest);
        if (named is { Optional: true })
            return image.Blobs.Contains(named.Digest) ? ManifestOf(image, named.Digest) : null;
        return named is not null || image.ManifestDigest.Length == 0 || image.ManifestDigest == image.Digest
            ? ManifestOf(image) : null;
    }

    // A registry may have the image, but not under a name that a user has given to it on the node.
    private static bool HasMadeName(NodeImage image, string name) =>
        image.Names.Any(made => made.Name == name && made.MadeMs > 0);

    private static RegistryManifest ManifestOf(NodeImage image)
    {
        var manifest = ManifestOf(image, image.Digest);
        manifest.References.Add(image.Members.Except(image.Blobs.Append(image.ManifestDigest))
            .Select(member => new RegistryContent { Digest = member, Optional = true }));
        return manifest;
    }

    private static RegistryManifest ManifestOf(NodeImage image, string digest)
    {
        var blobs = image.Blobs.Zip(image.BlobSizes, (d, size) => new RegistryContent { Digest = d, Size = size })
            .ToLookup(blob => blob.Digest == digest);
        return new()
        {
            Repository = Repository, MediaType = MediaType, Digest = digest, Size = blobs[true].First().Size,
            References = { blobs[false] }, Platform = image.Platform,
        };
    }
}
