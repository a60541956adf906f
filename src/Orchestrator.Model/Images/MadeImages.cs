using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>The images of services that a node has built, loaded or imported. Each is recorded as a manifest of the
/// cluster's registry while a version of a service names it, so that it gets spare copies.</summary>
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
        if (state.FormatLevel < FormatLevel.Third)
            return [];
        var reported = (from node in nodes
                        where state.Nodes.ContainsKey(node.Key)
                        from image in node.Value.Images
                        where image.BlobSizes.Count == image.Blobs.Count && image.Blobs.Contains(image.Digest)
                        orderby node.Key
                        select new FoundImage(image, node.Key)).ToLookup(found => found.Image.Digest);
        var puts = from user in users
                   let known = state.Registry.Find(Repository, user.ImageDigest)
                   where known?.NodeIds.Any(nodes.ContainsKey) != true
                   from found in reported[user.ImageDigest]
                   where found.Image.IsMade || HasMadeName(found.Image, complete(user.Image))
                   select new PutManifest { Manifest = ManifestOf(found.Image), NodeId = found.NodeId };
        return
        [
            .. puts.DistinctBy(put => put.Manifest.Digest).Where(put => RegistryRules.Error(put) is null)
                .Take(RegistryRules.ManifestsMost - state.Registry.Manifests)
                .Select(put => new Operation { PutManifest = put }),
        ];
    }

    // A registry may have the image, but not under a name that a user has given to it on the node.
    private static bool HasMadeName(NodeImage image, string name) =>
        image.Names.Any(made => made.Name == name && made.MadeMs > 0);

    private static RegistryManifest ManifestOf(NodeImage image)
    {
        var blobs = image.Blobs.Zip(image.BlobSizes, (d, size) => new RegistryContent { Digest = d, Size = size })
            .ToLookup(blob => blob.Digest == image.Digest);
        return new()
        {
            Repository = Repository, MediaType = MediaType, Digest = image.Digest, Size = blobs[true].First().Size,
            References = { blobs[false] },
        };
    }
}
