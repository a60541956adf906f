namespace Orchestrator.Model.Images;

/// <summary>The images that a connected node has, as it reported them.</summary>
public sealed class SharingNode
{
    /// <summary>Limits for the images that a node reports, because they are in the leader's memory. A node does not
    /// share images beyond these limits.</summary>
    public const int ImagesMost = 500, BlobsMost = 300, NamesMost = 50, VolumesMost = 50, TextMost = 500;
    public const int MembersMost = 64;

    private readonly Dictionary<string, NodeImage> _images = new(StringComparer.Ordinal);
    private readonly HashSet<string> _blobs;

    private SharingNode(IEnumerable<NodeImage> images, ImagePort? port, long reportedMs)
    {
        foreach (var image in images.Take(ImagesMost))
            _images[image.Digest] = image;
        _blobs = _images.Values.SelectMany(i => i.Blobs).ToHashSet(StringComparer.Ordinal);
        (Port, ReportedMs) = (port, reportedMs);
    }

    public static SharingNode Empty { get; } = new([], null, 0);

    public IReadOnlyCollection<NodeImage> Images => _images.Values;

    /// <summary>The port at which others read the images, or null if the node does not share them.</summary>
    public ImagePort? Port { get; }

    /// <summary>The time at which the node reported its port, by the server's clock.</summary>
    public long ReportedMs { get; }

    public bool HasBlob(string digest) => _blobs.Contains(digest);

    /// <summary>Returns the node after a report. Images that exceed a limit are left out.</summary>
    /// <param name="report">The complete images, or the changes.</param>
    /// <param name="nowMs">The server's clock.</param>
    public SharingNode After(ImageReport report, long nowMs)
    {
        var removed = report.Remove.Concat(report.Put.Select(i => i.Digest)).ToHashSet(StringComparer.Ordinal);
        var kept = report.Whole ? [] : _images.Values.Where(i => !removed.Contains(i.Digest));
        return report.Port is null && !report.Whole
            ? new SharingNode(kept.Concat(report.Put.Where(IsWithinLimits)), Port, ReportedMs)
            : new SharingNode(kept.Concat(report.Put.Where(IsWithinLimits)), report.Port, nowMs);
    }

    /// <summary>Returns whether the image has the digest, and one of its documents or layers is the blob.</summary>
    public bool HasBlobOf(string image, string blob) =>
        _blobs.Contains(blob)
        && _images.Values.Any(i => (i.Digest == image || i.ManifestDigest == image) && i.Blobs.Contains(blob));

    private static bool IsWithinLimits(NodeImage image) =>
        image.BlobSizes.Count <= BlobsMost && image.Members.Count <= MembersMost
        && image.Blobs.Count <= BlobsMost && image.Names.Count <= NamesMost && image.Volumes.Count <= VolumesMost
        && image.Blobs.Concat(image.Volumes).Concat(image.Members).Concat(image.Names.Select(n => n.Name))
            .Append(image.Digest).Append(image.ManifestDigest).Append(image.Platform).All(t => t.Length <= TextMost);
}
