using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Notices if the place of a schedule is not the one that has the earlier backups.</summary>
internal static class PlaceCheck
{
    // Tells a directory whose backups somebody has moved away from the empty mount point below it.
    private const string Mark = ".orchestrator-backups";

    /// <summary>Checks the place before a backup is stored.</summary>
    /// <param name="record">The schedule with its last backups.</param>
    /// <param name="names">The files that the place has now.</param>
    /// <returns>A problem that does not prevent the backup, or null.</returns>
    /// <exception cref="IOException">The backup would go to another disk than the earlier ones.</exception>
    public static string? BeforeBackup(BackupRecord record, IReadOnlyList<string> names)
    {
        var (place, missing) = (record.Plan.Place, Missing(record, names));
        if (!Path.IsPathRooted(place))
            return missing;
        RefuseReadOnly(place);
        var mark = Path.Combine(place, Mark);
        // Another server may have stored the last backup on a disk of its own.
        if (missing is not null && names.Count == 0 && !File.Exists(mark)
            && record.Done.Server == Environment.MachineName)
            throw new IOException(
                $"the directory no longer has the last backup, {record.Done.Name}; mount its file system, or schedule "
                + "the backups again to begin anew");
        if (!File.Exists(mark))
            AtomicFile.Write(mark, "The cluster stores backups in this directory.\n"u8);
        return missing;
    }

    /// <summary>Returns a problem if the last good backup is not among the names, or null.</summary>
    public static string? Missing(BackupRecord record, IReadOnlyList<string> names) =>
        record.Done is { Name.Length: > 0 } done && !names.Contains(done.Name)
            ? $"{record.Plan.Place} no longer has the backup {done.Name}"
                + (done.Server == Environment.MachineName ? "" : $", which server {done.Server} has stored")
            : null;

    /// <summary>Warns of a place that would be lost together with this server's data.</summary>
    public static IEnumerable<string> FindSharedFate(string place, string dataDirectory) =>
        Path.IsPathRooted(place) && DeviceOf(place) is { } device && device == DeviceOf(dataDirectory)
            ? [$"{place} is on the same disk as the data of server {Environment.MachineName}, so both would be lost "
                + "together; copy the backups elsewhere, or choose a bucket or a file server"]
            : [];

    /// <summary>Warns of a place from which a restored cluster can read, but to which it cannot write.</summary>
    public static IEnumerable<string> FindReadOnly(string place)
    {
        try
        {
            if (Path.IsPathRooted(place))
                RefuseReadOnly(place);
            return [];
        }
        catch (IOException e)
        {
            return [$"new backups would go to {place}, but {e.Message}, with `orc cluster backup schedule`"];
        }
    }

    /// <exception cref="IOException">systemd deletes the directory when the server stops.</exception>
    public static void RefusePrivate(string directory, MountPoint mount)
    {
        if (mount.Root.Contains("/systemd-private-", StringComparison.Ordinal))
            throw new IOException(
                $"the server has a private {mount.Path}, which is deleted when it stops, so {directory} would lose the "
                + "backups; choose a directory such as /var/backups");
    }

    /// <exception cref="IOException">The directory is on a read-only mount of a file system that takes writes.
    /// </exception>
    public static void RefuseReadOnly(string directory)
    {
        var mount = Directory.Exists(directory) ? Mounts.Containing(FileSystem.RealPath(directory)) : null;
        if (mount is { IsReadOnly: false } && mount.Options.Split(',').Contains("ro"))
            throw new IOException(
                $"{mount.Path} is read-only for the server, whose unit of systemd protects /home, /root, /usr and "
                + "/etc; choose a directory such as /var/backups");
    }

    private static ulong? DeviceOf(string directory) => FileSystem.Status(directory + "/.")?.Device;
}
