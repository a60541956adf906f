using System.Collections.Concurrent;
using System.Text.Json;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Volumes;

/// <summary>Puts writable files of a project at their paths, and tells them from the machine's own files. It never
/// overwrites anything that somebody else has written. Only one change may run at a time.</summary>
public sealed class DeliveredPaths
{
    private const string Arrival = "project";
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly ConcurrentDictionary<string, DeliveryRecord> _all = new(StringComparer.Ordinal);
    private readonly string _records;
    private readonly PathStore _paths;

    public DeliveredPaths(string records, PathStore paths)
    {
        (_records, _paths) = (records, paths);
        foreach (var file in Directory.Exists(records) ? Directory.GetFiles(records, "*.json") : [])
            if (Load(file) is { Path: not null, Stamps: not null } record)
                _all[record.Path] = record;
    }

    /// <summary>Returns whether the path has files that the cluster did not put there.</summary>
    public bool IsOwn(string path)
    {
        var mounted = _paths.All;
        var delivered = _all.Values.Where(r => r.Stamps.Length == 0 || (r.Path == path && !r.IsRemoved))
            .Select(r => r.Path).Concat(mounted.Where(r => r.Arrival is not null).Select(r => r.Path));
        return !delivered.Any(other => $"{path}/".StartsWith($"{other}/", StringComparison.Ordinal))
            && HasFiles(path, [.. mounted.Select(r => r.Path), .. _all.Keys]);
    }

    public static bool IsNew(string directory) => !Path.Exists(directory) || PathArrival.IsEmpty(directory);

    /// <summary>Returns whether the file is as the cluster has written it.</summary>
    public bool IsUnchanged(string file) => _all.GetValueOrDefault(file)?.Stamps.Contains(StampOf(file)) == true;

    /// <summary>Returns whether somebody has changed a file that the cluster has written.</summary>
    public bool IsRewritten(string file) =>
        _all.GetValueOrDefault(file) is { Stamps.Length: > 0, IsRemoved: false }
        && File.Exists(file) && !IsUnchanged(file);

    /// <summary>Fills a directory that is missing or empty, or completes a filling that a crash has ended.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="version">The version of the files.</param>
    /// <param name="hasHadData">True if the directory must not begin anew.</param>
    /// <param name="unpack">Writes the files into an empty directory.</param>
    public async Task FillAsync(string directory, string version, bool hasHadData, Func<string, Task> unpack)
    {
        var arrival = new PathArrival(directory, Arrival);
        if (!arrival.IsComplete)
        {
            if (hasHadData || !IsNew(directory))
                return;
            MakeParent(directory);
            PathArrival.DeleteUnfinished(directory);
            Save(new(directory, version, []));
            await arrival.FillAsync(async place =>
            {
                await unpack(place);
                return true;
            });
        }
        arrival.AddIfEmpty();
        arrival.Delete();
    }

    /// <summary>Writes a file that is missing, or replaces an unchanged one of another version. Containers that have
    /// mounted the old file keep it.</summary>
    /// <param name="file">The file.</param>
    /// <param name="version">The version of the file.</param>
    /// <param name="hasHadData">True if a container may have changed the file.</param>
    /// <param name="unpack">Writes the file into an empty directory, and returns its path.</param>
    /// <param name="readChosen">If it is set, the file keeps its owner and write bits, except for those that this
    /// returns. The archive's own may only be those of another checkout.</param>
    public async Task PlaceAsync(
        string file, string version, bool hasHadData, Func<string, Task<string>> unpack,
        Func<Task<ChosenAccess?>>? readChosen = null)
    {
        var known = _all.GetValueOrDefault(file);
        var isCurrent = known?.Version == version && known.Stamps.FirstOrDefault() == StampOf(file);
        if (isCurrent || !MayReplace(file) || (hasHadData && !Path.Exists(file) && known?.IsRemoved != true))
            return;
        var aside = Path.Combine(MakeParent(file), ".orc-delivery");
        FileTree.Delete(aside);
        try
        {
            var written = await unpack(Directory.CreateDirectory(aside, Private).FullName);
            if (readChosen is not null)
            {
                DeliveredAccess.Give(written, DeliveredAccess.Of(file) ?? known?.Access);
                DeliveredAccess.Give(written, await readChosen());
            }
            if (MayReplace(file))
                Replace(file, version, written);
        }
        finally
        {
            FileTree.DeleteLeftover(aside);
        }
    }

    /// <summary>Gives a file that a container has changed the chosen owner and mode of a new version.</summary>
    public async Task GrantAsync(string file, string version, Func<Task<ChosenAccess?>> readChosen)
    {
        if (!IsRewritten(file) || _all[file].Version == version)
            return;
        DeliveredAccess.Give(file, await readChosen());
        Save(_all[file] with { Version = version });
    }

    /// <summary>Deletes a file that nobody has changed, because it may hold a key.</summary>
    public void RemoveUnchanged(string file)
    {
        if (!IsUnchanged(file))
            return;
        Save(_all[file] with { IsRemoved = true, Access = DeliveredAccess.Of(file) });
        DurableFile.Delete(file);
    }

    // Earlier releases made an empty directory in place of a missing file.
    private bool MayReplace(string file) => IsUnchanged(file) || !Path.Exists(file)
        || (Directory.Exists(file) && !Directory.EnumerateFileSystemEntries(file).Any());

    private void Replace(string file, string version, string written)
    {
        using (var handle = File.OpenHandle(written, access: FileAccess.ReadWrite))
            DurableFile.Flush(handle, written);
        if (Directory.Exists(file))
            Directory.Delete(file);
        Save(new(file, version, [StampOf(written), .. File.Exists(file) ? [StampOf(file)] : Array.Empty<string>()]));
        DurableFile.Rename(written, file);
    }

    // Directories that only lead to the data of containers are not the machine's own.
    private static bool HasFiles(string path, HashSet<string> ofContainers) => !Directory.Exists(path)
        ? Path.Exists(path)
        : !PathArrival.IsEmpty(path) && Directory.EnumerateFileSystemEntries(path).Where(e => !ofContainers.Contains(e))
            .Any(entry => new FileInfo(entry).LinkTarget is not null || HasFiles(entry, ofContainers));

    // Other users of the machine must not read the files, which keep the modes that they had on the client.
    internal static string MakeParent(string path) =>
        Directory.CreateDirectory(Path.GetDirectoryName(path)!, Private).FullName;

    // The time of the last change of the owner is left out, because many images run chown at their start.
    private static string StampOf(string file) => FileSystem.Status(file) is { } status
        ? $"{status.Inode} {status.Size} {status.ModifiedSeconds}.{status.ModifiedNanoseconds}" : "";

    private static DeliveryRecord? Load(string file)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(file), VolumeJson.Default.DeliveryRecord);
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            // Without its record, a file counts as the machine's own, and so is never overwritten.
            return null;
        }
    }

    private void Save(DeliveryRecord record)
    {
        DurableFile.MakeDirectory(_records);
        AtomicFile.Write(
            Path.Combine(_records, PathStore.RecordNameOf(record.Path)),
            JsonSerializer.SerializeToUtf8Bytes(record, VolumeJson.Default.DeliveryRecord));
        _all[record.Path] = record;
    }
}
