using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Manages the directories that replicas mount by their paths. They belong to the user, so only a restore or a
/// move to this machine deletes files in them.</summary>
/// <param name="records">The directory for the records.</param>
/// <param name="replaced">Keeps the files that a restore or a move replaces.</param>
[SuppressMessage("Naming", "CA1725", Justification = "The name of such a volume is its path.")]
public sealed class PathStore(string records, ReplacedStore? replaced = null) : IVolumePlace
{
    private const int MaxBareDirectories = 100;

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<(string Path, string Arrival), bool> _expectedFiles = [];

    public IReadOnlyList<PathRecord> All => !Directory.Exists(records) ? []
        : [.. Directory.EnumerateFiles(records, "*.json").Select(PathRecord.Load).OfType<PathRecord>()];

    public PathDisks Disks { get; } = new PathDisks(records);

    public static bool IsPath(string name) => name.StartsWith('/');

    /// <summary>Records that a container has got the directory as it is now.</summary>
    public void Note(string path)
    {
        var inode = InodeOf(path);
        lock (_lock)
            if (inode != 0 && Find(path) is var known && known?.Inode != inode)
                Save(known is null ? new(path, inode, Now) : known with { Inode = inode });
    }

    /// <summary>Returns whether a path is empty, and no container has got it since the machine started.</summary>
    public bool IsEmptySinceBoot(string path) =>
        (Directory.Exists(path) ? !Directory.EnumerateFileSystemEntries(path).Any() : !Path.Exists(path))
        && File.Exists(FileOf(path))
        && File.GetLastWriteTimeUtc(FileOf(path)) < DateTime.UtcNow.AddMilliseconds(-BootClock.NowMs);

    /// <summary>Completes an arrival, and checks that the data is there.</summary>
    /// <exception cref="ContainerException">The data is missing.</exception>
    public void Settle(string path, string arrival)
    {
        if (arrival.Length > 0)
            lock (_lock)
                Complete(path, arrival);
        if (!Path.Exists(path) || ((PathArrival.IsEmpty(path) || IsBareMountPoint(path)) && !IsKnown(path)))
            throw new ContainerException(
                $"the data of {path} should be on this machine, but it is missing, perhaps because a disk is not "
                + $"mounted; bring it back, restore it with `orc volume backup restore {path}` or `orc volume restore "
                + $"{path}`, or give it up with `orc volume rm --force {path}`");
    }

    internal void Stamp(string path, string arrival, DataStamp stamp)
    {
        lock (_lock)
        {
            var known = Find(path) ?? new PathRecord(path, InodeOf(path), Now);
            if ((known.Arrival ?? "") == arrival)
                Save(known with { Stamp = stamp });
        }
    }

    /// <summary>Says that an arrival brings a single file, which this machine may not have yet.</summary>
    public void ExpectFile(string path, string arrival) => _expectedFiles[(path, arrival)] = true;

    /// <summary>Receives files beside the present ones. <see cref="Settle"/> later replaces these.</summary>
    public Task<T> TakeAsync<T>(string path, string arrival, Func<string, Task<T>> fill)
    {
        var isFile = _expectedFiles.TryRemove((path, arrival), out _) || File.Exists(path);
        replaced?.CheckRoomFor(path);
        lock (_lock)
            if (Find(path) is null)
                Save(new(path, 0, Now));
        return isFile ? new FileArrival(path, arrival).FillAsync(fill) : new PathArrival(path, arrival).FillAsync(fill);
    }

    public void Decline(string path, string arrival)
    {
        new PathArrival(path, arrival).Delete();
        new FileArrival(path, arrival).Beside.Delete();
    }

    internal void RemoveLeftovers()
    {
        foreach (var record in All)
            PathArrival.DeleteUnfinished(
                Directory.Exists(record.Path) ? record.Path : Path.GetDirectoryName(record.Path)!);
    }

    internal void Forget(string path)
    {
        if (File.Exists(FileOf(path)))
            DurableFile.Delete(FileOf(path));
    }

    private void Complete(string path, string arrival)
    {
        var (file, directory) = (new FileArrival(path, arrival), new PathArrival(path, arrival));
        if (!file.IsComplete && !directory.IsComplete)
            return;
        var known = Find(path);
        if (file.IsComplete)
            file.Replace();
        else if (known?.Arrival != arrival)
            directory.Replace();
        // The paths inside have got other files, too.
        foreach (var inner in All.Where(r => r.Path.StartsWith(path + "/", StringComparison.Ordinal)))
            Save(inner with { Stamp = null });
        Save(new(path, InodeOf(path), known?.CreatedAtUnixMs ?? Now, arrival));
        (file.IsComplete ? file.Beside : directory).End(replaced, path, known?.Stamp);
    }

    // A start without the disk leaves empty directories below its mount point, for example with Docker.
    private bool IsBareMountPoint(string path)
    {
        if (!Directory.Exists(path) || Find(path) is not { Inode: > 0 } known || known.Inode == InodeOf(path))
            return false;
        return new DirectoryInfo(path).EnumerateFileSystemInfos("*", SearchOption.AllDirectories).Index()
            .All(entry => entry is { Index: < MaxBareDirectories, Item: DirectoryInfo { LinkTarget: null } });
    }

    // A directory may be empty for a good reason if a container had it before, or if it arrived within its parent.
    private bool IsKnown(string path) => Find(path)?.Inode == InodeOf(path)
        || All.Any(r => r.Arrival is not null && path.StartsWith(r.Path + "/", StringComparison.Ordinal)
            && r.Inode == InodeOf(r.Path));

    private static ulong InodeOf(string path) =>
        Directory.Exists(path) ? FileSystem.Status(path + "/.")?.Inode ?? 0 : 0;

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    internal PathRecord? Find(string path) => PathRecord.Load(FileOf(path));

    private void Save(PathRecord record)
    {
        DurableFile.MakeDirectory(records);
        record.Save(FileOf(record.Path));
    }

    private string FileOf(string path) => Path.Combine(records, RecordNameOf(path));

    internal static string RecordNameOf(string path) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path))) + ".json";
}
