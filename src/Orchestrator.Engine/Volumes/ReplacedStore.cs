using System.Security.Cryptography;
using System.Text.Json;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>Keeps the files that the cluster has replaced, so that a user can bring them back. Each set is a directory
/// like that of a volume, so keeping the files of a volume is only a rename.</summary>
/// <param name="root">The directory of the volumes.</param>
/// <param name="pool">The pool, in which the files of a volume with a standby stay.</param>
/// <param name="nowMs">Returns the cluster's time.</param>
public sealed class ReplacedStore(string root, VolumePool pool, Func<long> nowMs)
{
    private const string Ending = ".replaced", RecordName = "replaced.json", Data = "_data";
    private const int IdLength = 12;
    private const long DayMs = 86_400_000;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly Lock _lock = new Lock();
    private readonly List<string> _pinned = [];

    public event Action? Changed;

    /// <summary>The ids of the files that may go by themselves. All others may be the last copy of their volume.
    /// </summary>
    public IReadOnlyCollection<string> Deletable { get; set; } = [];

    /// <summary>Frees a number of bytes on this disk by removing what can be pulled or built again.</summary>
    public Action<long> FreeCaches { get; set; } = _ => { };

    /// <summary>Returns all replaced files, the oldest first.</summary>
    public IReadOnlyList<ReplacedRecord> List() => !Directory.Exists(root) ? []
        : [.. Directory.GetDirectories(root, ".*" + Ending).Select(Load).OrderBy(record => record.AtMs)];

    /// <exception cref="ContainerException">The files do not exist.</exception>
    public string PathOf(string id)
    {
        var directory = DirectoryOf(id);
        var path = VolumeStore.SubvolumeIn(directory) ?? Path.Combine(directory, Data);
        return Directory.Exists(path) ? path : throw new ContainerException($"the replaced files {id} are not here");
    }

    /// <summary>Keeps the files from deletion while they are read.</summary>
    public async Task<T> ReadAsync<T>(string id, Func<string, Task<T>> read)
    {
        lock (_lock)
            _pinned.Add(id);
        try
        {
            return await read(PathOf(id));
        }
        finally
        {
            lock (_lock)
                _pinned.Remove(id);
        }
    }

    /// <returns>False if the files are being read.</returns>
    public bool Delete(string id)
    {
        var removed = Path.Combine(root, $".{id}.removed");
        // The subvolume in a pool that is not mounted would stay for ever.
        if (IsPooled(id) && pool.Exists)
            pool.Open();
        lock (_lock)
        {
            if (_pinned.Contains(id))
                return false;
            if (!Directory.Exists(DirectoryOf(id)))
                return true;
            DurableFile.Rename(DirectoryOf(id), removed);
        }
        Changed?.Invoke();
        VolumeStore.Discard(removed);
        return true;
    }

    /// <summary>Deletes the files whose day is over, and the oldest ones while a disk or the pool is short of room.
    /// </summary>
    /// <param name="poolWantsRoom">True if a copy for a standby waits for room in the pool.</param>
    public void Expire(bool poolWantsRoom = false)
    {
        foreach (var record in Candidates().Where(record => nowMs() - record.AtMs > DayMs))
            Delete(record.Id);
        MakeRoom(0);
        // The kernel frees the room of a subvolume later, so the next call goes on.
        if (Candidates().Find(record => IsPooled(record.Id)) is { } oldest && pool.IsOpen
            && (poolWantsRoom || pool.IsTight) && Delete(oldest.Id))
            pool.Sync();
    }

    /// <summary>Deletes caches, and then the oldest files, until the disk has this room beside its reserve. A copy
    /// that can never fit displaces no files.</summary>
    public void MakeRoom(long neededBytes)
    {
        FreeCaches(neededBytes);
        var candidates = Candidates().FindAll(record => !IsPooled(record.Id));
        if (candidates.Count == 0 || !CanFit(neededBytes, candidates))
            return;
        foreach (var record in candidates)
            if (SpareBytes() < neededBytes || LacksInodes())
                Delete(record.Id);
    }

    /// <summary>Keeps some files of a volume. They are on the disk when the method returns.</summary>
    /// <param name="write">Puts the files into an empty directory.</param>
    /// <exception cref="IOException">The files cannot be kept.</exception>
    public void KeepPart(string volume, string reason, Action<string> write)
    {
        var directory = Directory.CreateDirectory(Path.Combine(root, $".{Guid.NewGuid():N}.new"), Private).FullName;
        try
        {
            write(Directory.CreateDirectory(Path.Combine(directory, Data)).FullName);
            DurableFile.FlushFileSystem(directory);
            Keep(directory, volume, reason, null, isPart: true);
        }
        catch (IOException)
        {
            FileTree.DeleteLeftover(directory);
            throw;
        }
    }

    /// <summary>Keeps a directory that has its files in <c>_data</c>, and is beside the volumes.</summary>
    /// <returns>The id of the files.</returns>
    internal string Keep(
        string directory, string volume, string reason, DataStamp? stamp, bool isPart = false, bool isSnapshot = false)
    {
        var record = new ReplacedRecord(
            RandomNumberGenerator.GetHexString(IdLength, lowercase: true), volume, nowMs(), reason, stamp, isPart,
            isSnapshot);
        try
        {
            AtomicFile.Write(
                Path.Combine(directory, RecordName),
                JsonSerializer.SerializeToUtf8Bytes(record, VolumeJson.Default.ReplacedRecord));
        }
        catch (IOException)
        {
            // A full disk must not keep the new files from their place. The old ones are then listed without a name.
        }
        DurableFile.Rename(directory, DirectoryOf(record.Id));
        Changed?.Invoke();
        return record.Id;
    }

    /// <exception cref="ContainerException">The directory is on another disk, and its copy would not fit.</exception>
    public void CheckRoomFor(string path)
    {
        if (!Directory.Exists(path) || PathArrival.IsEmpty(path)
            || PathArrival.DiskOf(path) == PathArrival.DiskOf(root))
            return;
        DurableFile.MakeDirectory(root);
        DiskRoom.TakenBy(path).CheckFits(
            $"the present files of {path} cannot be kept on the agent's disk: their copy",
            DiskRoom.FreeAt(root) with { Bytes = Math.Max(0, SpareBytes()) },
            $"; first stop their services, and move the files out of {path} or delete them");
    }

    /// <summary>Keeps the files of any directory, which may be gone afterwards. Files on another disk are copied, if
    /// there is room.</summary>
    /// <returns>False if the files are not kept, so that they must not be deleted.</returns>
    internal bool KeepFiles(string files, string volume, string reason, DataStamp? stamp)
    {
        if (!Directory.Exists(files) || PathArrival.IsEmpty(files))
            return true;
        var directory = Directory.CreateDirectory(Path.Combine(root, $".{Guid.NewGuid():N}.new"), Private).FullName;
        var isKept = TryMove(files, Path.Combine(directory, Data)) || TryCopy(files, Path.Combine(directory, Data));
        if (isKept)
            Keep(directory, volume, reason, stamp);
        else
            FileTree.DeleteLeftover(directory);
        return isKept;
    }

    private static bool TryMove(string from, string to)
    {
        try
        {
            FileSystem.Rename(from, to);
            return true;
        }
        catch (LinuxException)
        {
            return false;
        }
    }

    private bool TryCopy(string from, string to)
    {
        try
        {
            if (DiskRoom.TakenBy(from).Bytes > SpareBytes())
                return false;
            PoolTool.Run("cp", "--archive", "--reflink=auto", "--no-target-directory", "--", from, to);
            DurableFile.FlushFileSystem(to);
            return true;
        }
        catch (Exception e) when (e is IOException or ContainerException)
        {
            return false;
        }
    }

    private bool CanFit(long neededBytes, List<ReplacedRecord> candidates) =>
        neededBytes - DiskRoom.FreeAt(root).Bytes is var missingBytes && (missingBytes <= 0
            || missingBytes <= candidates.Sum(record => FileTree.SizeBytes(DirectoryOf(record.Id))));

    private bool LacksInodes() => FileSystem.Space(root) is var disk && disk.FreeFiles < disk.TotalFiles / 20;

    private long SpareBytes() => DiskReserve.SpareBytesOf(root);

    private List<ReplacedRecord> Candidates() =>
        Deletable.Count == 0 ? [] : [.. List().Where(record => Deletable.Contains(record.Id))];

    private bool IsPooled(string id) => VolumeStore.SubvolumeIn(DirectoryOf(id)) is not null;

    private string DirectoryOf(string id) => id.Length == IdLength && id.All(char.IsAsciiHexDigitLower)
        ? Path.Combine(root, $".{id}{Ending}") : throw new ContainerException($"\"{id}\" is no id of replaced files");

    private static ReplacedRecord Load(string directory)
    {
        var id = Path.GetFileName(directory)[1..^Ending.Length];
        try
        {
            var bytes = File.ReadAllBytes(Path.Combine(directory, RecordName));
            if (JsonSerializer.Deserialize(bytes, VolumeJson.Default.ReplacedRecord)
                is { Volume: not null, Reason: not null } record)
                return record with { Id = id };
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            // The files are listed without their name.
        }
        var changed = DateTimeOffset.FromUnixTimeSeconds(FileSystem.Status(directory)?.ChangedSeconds ?? 0);
        return new ReplacedRecord(id, "unknown", changed.ToUnixTimeMilliseconds(), "its record is missing", null);
    }
}
