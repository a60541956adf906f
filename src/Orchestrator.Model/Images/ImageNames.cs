namespace Orchestrator.Model.Images;

/// <summary>Finds images that nodes have, so that they can be deployed without a registry.</summary>
public static class ImageNames
{
    /// <summary>Finds the image that got a name on a node by a load, a commit or a tag. If nodes have different images
    /// of this name, the one that got the name last is returned.</summary>
    /// <param name="nodes">The reports of all nodes by node id.</param>
    /// <param name="name">The complete name of the image.</param>
    /// <param name="platform">The needed platform, or empty for any.</param>
    public static FoundImage? FindMade(
        IEnumerable<KeyValuePair<string, SharingNode>> nodes, string name, string platform)
    {
        var found = (from node in nodes
                     from image in node.Value.Images
                     where Fits(image, platform)
                     from made in image.Names
                     where made.Name == name && made.MadeMs > 0
                     orderby made.MadeMs descending, node.Key
                     select new FoundImage(image, node.Key)).ToList();
        return found.Count == 0 ? null : found[0] with
        {
            OtherNodeId = found.Find(f => f.Image.Digest != found[0].Image.Digest)?.NodeId,
        };
    }

    /// <summary>Finds any node that has an image of this digest or name, also if the name came from a
    /// registry.</summary>
    /// <param name="nodes">The reports of all nodes by node id.</param>
    /// <param name="digest">The digest of the image, or null for any image of this name.</param>
    /// <param name="name">The complete name of the image.</param>
    /// <param name="platform">The needed platform, or empty for any.</param>
    public static FoundImage? FindCopy(
        IEnumerable<KeyValuePair<string, SharingNode>> nodes, string? digest, string name, string platform) =>
        (from node in nodes
         from image in node.Value.Images
         where Fits(image, platform)
         where digest is null ? image.Names.Any(n => n.Name == name)
             : image.Digest == digest || image.ManifestDigest == digest
         orderby node.Key
         select new FoundImage(image, node.Key)).FirstOrDefault();

    /// <summary>Returns whether nodes have an image, and have it for each platform if it is an index.</summary>
    public static bool HasAll(IReadOnlyDictionary<string, SharingNode> nodes, string digest) =>
        FindCopy(nodes, digest, "", "") is { } found && (found.Image.Digest != digest
            || !found.Image.Members.Except(CopiesOf(nodes, digest).Select(image => image.ManifestDigest)).Any());

    internal static IEnumerable<NodeImage> CopiesOf(IReadOnlyDictionary<string, SharingNode> nodes, string digest) =>
        nodes.Values.SelectMany(node => node.Images).Where(image => image.Digest == digest);

    private static bool Fits(NodeImage image, string platform) =>
        platform.Length == 0 || image.Platform == platform
        || image.Platform.StartsWith(platform + "/", StringComparison.Ordinal);
}
