using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Decides which images nodes may read from each other. Other images may be private to the users of a
/// machine.</summary>
public static class ImageRights
{
    /// <summary>Returns whether a service of the cluster uses an image, in its current or in an earlier
    /// version.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="image">The digest of the image.</param>
    public static bool IsUsed(ClusterState state, string image) => image.Length > 0 && state.Services.Values.Any(
        s => s.Spec.Container.ImageDigest == image || s.History.Any(v => v.Spec.Container.ImageDigest == image));

    /// <summary>Returns whether a blob belongs to an image, as reported by nodes other than the asking one. Otherwise a
    /// node could claim this for any blob.</summary>
    /// <param name="asker">The node that asks for the blob.</param>
    /// <param name="image">The digest of the image.</param>
    /// <param name="blob">The digest of the blob.</param>
    /// <param name="nodes">The reports of all nodes by node id.</param>
    /// <param name="transfers">The nodes that receive the blob.</param>
    public static bool BelongsTo(
        string asker, string image, string blob, IEnumerable<KeyValuePair<string, SharingNode>> nodes,
        IEnumerable<BlobTransfer> transfers) =>
        image == blob || transfers.Any(t => t.NodeId != asker && t.Image == image)
        || nodes.Any(n => n.Key != asker && n.Value.HasBlobOf(image, blob));
}
