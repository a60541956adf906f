using Orchestrator.Linux;

namespace Orchestrator.Engine.Images;

/// <summary>Removes unused images before they fill the disk, the least recently used first. It keeps images that a
/// user has loaded or named, because no registry can restore them. The class is thread-safe.</summary>
/// <param name="images">The store.</param>
/// <param name="used">Returns the digests of all images that containers or the cluster need.</param>
/// <param name="fullness">Returns the used share of the store's file system, from 0 to 1.</param>
/// <param name="clock">Tells how long ago an image was used.</param>
public sealed class ImageCleaner(
    ImageStore images, Func<IEnumerable<string>> used, Func<double> fullness, TimeProvider clock)
{
    /// <summary>Cleaning starts when the used share is above the first value, and stops when it is below the
    /// second.</summary>
    public const double BeginsAt = 0.85, EndsAt = 0.75;

    // Obsolete images also go from a large disk, because a node reports only a limited number of images.
    private const int ObsoleteMax = 100;

    // Keep images that were pulled within this time. Their containers may not exist yet.
    private static readonly TimeSpan s_recent = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();

    /// <summary>Removes results of image builds that have not been used for the given time. They go before the images,
    /// because a build can make them again.</summary>
    public Action<TimeSpan> PruneBuilds { get; init; } = _ => { };

    /// <summary>Removes the results of builds that only a removed image had.</summary>
    public Action<StoredImage> ForgetBuild { get; init; } = _ => { };

    /// <summary>Removes even recent results of builds, until the function returns true.</summary>
    public Action<Func<bool>> ShrinkBuilds { get; init; } = _ => { };

    /// <returns>The removed images.</returns>
    public IReadOnlyList<StoredImage> Clean()
    {
        lock (_lock)
        {
            var removed = Remove(images.ListObsolete().SkipLast(ObsoleteMax), () => false);
            if (fullness() < BeginsAt)
                return removed;
            PruneBuilds(s_recent);
            removed.AddRange(Remove(
                [.. images.ListObsolete(), .. images.PullableUnusedSince(clock.GetUtcNow() - s_recent)],
                () => fullness() < EndsAt));
            ShrinkBuilds(() => fullness() < BeginsAt);
            return removed;
        }
    }

    /// <summary>Returns the used share of the file system that holds a directory, of its bytes or of its inodes.
    /// Space that only root may use counts as used.</summary>
    public static double FullnessOf(string directory)
    {
        static double Used(double free, double total) => total == 0 ? 0 : 1 - free / total;
        var disk = FileSystem.Space(directory);
        return Math.Max(Used(disk.AvailableBytes, disk.TotalBytes), Used(disk.FreeFiles, disk.TotalFiles));
    }

    private List<StoredImage> Remove(IEnumerable<StoredImage> candidates, Func<bool> isEnough)
    {
        var removed = new List<StoredImage>();
        foreach (var image in candidates.TakeWhile(_ => !isEnough()))
        {
            // This is read again for each image, because a container may have been made meanwhile.
            if (used().Intersect([image.Digest.ToString(), image.ManifestDigest.ToString()]).Any()
                || !images.Remove(image.Digest))
                continue;
            ForgetBuild(image);
            removed.Add(image);
        }
        return removed;
    }
}
