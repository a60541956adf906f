using System.Globalization;

namespace Orchestrator.Model.Doctor;

/// <summary>Describes file systems that are nearly full or do not answer.</summary>
public static class FullDisks
{
    private const int PercentLeast = 5;

    /// <summary>Returns the problem with a file system, such as "volume shop_data is 98% full: 200 MiB of 10 GiB left",
    /// or null if there is enough room.</summary>
    public static string? Problem(DiskFacts disk) => Problem(NameOf(disk), disk);

    /// <summary>Returns the problem with a file system, or null if there is enough room. The message names the volume
    /// or path to which a replica writes, and not the file system.</summary>
    /// <param name="name">The name of the volume or path in the message, such as "volume shop_data" or
    /// "/srv/media".</param>
    /// <param name="disk">The file system.</param>
    public static string? Problem(string name, DiskFacts disk)
    {
        if (disk.Silent)
            return $"{name} does not answer; its file server may be down";
        if (disk.FreeBytes < disk.TotalBytes / 100m * PercentLeast)
            return string.Create(CultureInfo.InvariantCulture, $"{name} is {Percent(disk)}% full: {Amount.Bytes(disk.FreeBytes)} of {Amount.Bytes(disk.TotalBytes)} left");
        return disk.FreeFiles < disk.TotalFiles / 100m * PercentLeast
            ? string.Create(CultureInfo.InvariantCulture,
                $"{name} has room for only {disk.FreeFiles} more files (inodes) of {disk.TotalFiles}, even if it has "
                + $"free space")
            : null;
    }

    internal static string NameOf(DiskFacts disk) => disk.Volume.Length > 0 ? $"volume {disk.Volume}" : disk.Path;

    // Returns the used percentage, rounded down, so that it is 100 only if no space is left.
    private static int Percent(DiskFacts disk) => 100 - (int)Math.Ceiling(disk.FreeBytes * 100m / disk.TotalBytes);
}
