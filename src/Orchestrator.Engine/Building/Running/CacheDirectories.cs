using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building.Running;

/// <summary>Provides the directories of `RUN --mount=type=cache`. They keep their files between builds.</summary>
internal sealed class CacheDirectories
{
    private const uint UsualMode = 0x1ED;
    private const string Replaced = "replaced-";

    private readonly string _root;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _users = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SemaphoreSlim> _locks = new(StringComparer.Ordinal);

    public CacheDirectories(string root)
    {
        _root = root;
        Directory.CreateDirectory(root);
    }

    /// <summary>Waits until no other step has the locked directories of a step. Call this once for each step, before it
    /// takes any directory.</summary>
    /// <param name="mounts">All mounts of the step.</param>
    /// <param name="locks">Receives each lock, which ends when it is disposed.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    public async Task LockAsync(
        IEnumerable<RunMount> mounts, List<IDisposable> locks, CancellationToken cancellation)
    {
        var names = mounts.Where(m => m is { Kind: RunMountKind.Cache, Sharing: CacheSharing.Locked }).Select(NameOf);
        // All steps lock in the same order. Otherwise two steps could wait for each other forever.
        foreach (var name in names.Distinct().Order(StringComparer.Ordinal))
        {
            SemaphoreSlim? gate;
            lock (_lock)
                if (!_locks.TryGetValue(name, out gate))
                    _locks[name] = gate = new SemaphoreSlim(1, 1);
            await gate.WaitAsync(cancellation);
            locks.Add(new CacheLock(gate));
        }
    }

    /// <summary>Returns a directory until the result is disposed.</summary>
    /// <param name="mount">The mount.</param>
    /// <param name="fill">Makes the first content in a new directory; null: it is empty.</param>
    public CacheLease Take(RunMount mount, Action<string>? fill)
    {
        var path = Choose(NameOf(mount), isPrivate: mount.Sharing == CacheSharing.Private);
        try
        {
            Prepare(path, mount, fill);
        }
        catch
        {
            Release(path);
            throw;
        }
        return new CacheLease(path, () => Release(path));
    }

    /// <summary>Makes the next step begin with an empty directory. Running steps keep the old one.</summary>
    public void Empty(RunMount mount)
    {
        lock (_lock)
            foreach (var path in Directory.GetDirectories(_root, NameOf(mount) + "*"))
            {
                File.Delete(FillersIn(path));
                if (Directory.Exists(CacheLease.FilesIn(path)))
                    FileSystem.Rename(CacheLease.FilesIn(path), Path.Combine(path, $"{Replaced}{Guid.NewGuid():N}"));
            }
    }

    /// <summary>Returns the keys of the steps whose results the directory has.</summary>
    public IReadOnlyList<string> FillersOf(RunMount mount)
    {
        var file = FillersIn(Path.Combine(_root, NameOf(mount)));
        lock (_lock)
            return File.Exists(file) ? File.ReadAllLines(file) : [];
    }

    public void ChangeFillers(RunMount mount, Func<IEnumerable<string>, IEnumerable<string>> change)
    {
        var path = Path.Combine(_root, NameOf(mount));
        lock (_lock)
            if (Directory.Exists(path) && FillersOf(mount) is var keys && !change(keys).SequenceEqual(keys))
                File.WriteAllLines(FillersIn(path), change(keys));
    }

    /// <summary>Returns all directories with the times of their last use.</summary>
    public IReadOnlyList<(string Path, DateTimeOffset UsedAt)> List() =>
        [.. new DirectoryInfo(_root).GetDirectories().Select(d => (d.FullName, (DateTimeOffset)d.LastWriteTimeUtc))];

    /// <summary>Deletes directories that no step uses, and that have not been used since the given time.</summary>
    /// <returns>Their number.</returns>
    public int Prune(DateTimeOffset before)
    {
        var count = 0;
        foreach (var path in Directory.GetDirectories(_root))
            lock (_lock)
            {
                if (_users.ContainsKey(path) || !Directory.Exists(path) || Directory.GetLastWriteTimeUtc(path) > before)
                    continue;
                // Rename the files first. If a crash interrupts the deletion, no step then uses a part of them.
                File.Delete(FillersIn(path));
                if (Directory.Exists(CacheLease.FilesIn(path)))
                    FileSystem.Rename(CacheLease.FilesIn(path), UnfinishedIn(path));
                UnpackedLayers.Delete(path);
                count++;
            }
        return count;
    }

    /// <summary>Returns the name of a mount's directory. Another owner, mode or source means another directory,
    /// because these apply only when it is made.</summary>
    public static string NameOf(RunMount mount)
    {
        using var key = new StepKey("cache");
        key.Add(mount.Id.Length > 0 ? mount.Id : mount.Target!).Add(mount.From?.Name ?? "").Add(mount.Source);
        return key.Add(mount.Uid).Add(mount.Gid).Add(mount.Mode ?? UsualMode).Finish().Hex;
    }

    private static string FillersIn(string path) => Path.Combine(path, "fillers");

    private static string UnfinishedIn(string path) => Path.Combine(path, "unfinished");

    private string Choose(string name, bool isPrivate)
    {
        lock (_lock)
        {
            var path = Path.Combine(_root, name);
            for (var i = 1; isPrivate && _users.GetValueOrDefault(path) > 0; i++)
                path = Path.Combine(_root, $"{name}.{i}");
            _users[path] = _users.GetValueOrDefault(path) + 1;
            return path;
        }
    }

    // Creates the files in an inner directory. The time of the outer directory records the last use, and must not
    // change with the files.
    private void Prepare(string path, RunMount mount, Action<string>? fill)
    {
        lock (_lock)
        {
            var files = CacheLease.FilesIn(path);
            if (!Directory.Exists(files))
            {
                // Fill a temporary directory first. If a crash interrupts the copy, the next step starts over and does
                // not use a part of the files.
                var unfinished = UnfinishedIn(path);
                if (Directory.Exists(unfinished))
                    UnpackedLayers.Delete(unfinished);
                Directory.CreateDirectory(unfinished);
                fill?.Invoke(unfinished);
                if (fill is null)
                {
                    FileSystem.ChangeOwner(unfinished, mount.Uid, mount.Gid);
                    FileSystem.ChangeMode(unfinished, mount.Mode ?? UsualMode);
                }
                FileSystem.Rename(unfinished, files);
            }
            Directory.SetLastWriteTimeUtc(path, DateTime.UtcNow);
        }
    }

    private void Release(string path)
    {
        lock (_lock)
        {
            if (--_users[path] > 0)
                return;
            _users.Remove(path);
            if (Directory.Exists(path))
                Directory.GetDirectories(path, Replaced + "*").ToList().ForEach(UnpackedLayers.Delete);
        }
    }

    private sealed class CacheLock(SemaphoreSlim gate) : IDisposable
    {
        public void Dispose() => gate.Release();
    }
}
