using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Doctor;

/// <summary>The file system that contains a checked path.</summary>
/// <param name="Device">The number of the device. Paths with the same number share their free space.</param>
/// <param name="Disk">The size and the free space.</param>
internal sealed record LookedAt(ulong Device, DiskFacts Disk);

/// <summary>
/// Reads the usage of file systems. If an NFS server does not answer, the system call hangs. So only one task at a time
/// reads each path, and callers wait only briefly for it. This class is not thread-safe.
/// </summary>
internal sealed class DiskLook
{
    // These are the types squashfs, iso9660, erofs and cramfs. They are read-only and always full, so they must cause
    // no warning.
    private static readonly long[] s_readOnly = [0x73717368, 0x9660, 0xE0F5E1E2, 0x28CD3D45];
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Task<LookedAt?>> _asking = new(StringComparer.Ordinal);

    /// <summary>Returns the volumes of an agent with their paths.</summary>
    public static IEnumerable<(string Name, string Path)> Volumes(string dataDirectory)
    {
        var root = Path.Combine(dataDirectory, "volumes");
        return Directory.Exists(root) ? Directory.EnumerateDirectories(root).Select(d => (Path.GetFileName(d), Path.Combine(d, "_data"))) : [];
    }

    /// <returns>The answers by path. A file system that does not answer in time is marked as silent. Paths that do not
    /// exist are left out.</returns>
    public async Task<IReadOnlyDictionary<string, LookedAt>> AskAsync(IReadOnlyCollection<string> paths)
    {
        foreach (var path in paths.Where(p => !_asking.ContainsKey(p)))
            _asking[path] = Task.Run(() => Ask(path));
        Task all = Task.WhenAll(paths.Select(p => _asking[p]));
        await all.WaitAsync(s_patience).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var answers = new Dictionary<string, LookedAt>(StringComparer.Ordinal);
        foreach (var path in paths.Distinct())
        {
            var asked = _asking[path];
            if (!asked.IsCompleted)
                answers[path] = new LookedAt(0, new DiskFacts { Path = path, Silent = true });
            else if (_asking.Remove(path) && await asked is { } answer)
                answers[path] = answer;
        }
        return answers;
    }

    /// <summary>Returns the volumes that have their own file system.</summary>
    public async Task<IReadOnlyList<DiskFacts>> VolumesAsync(string dataDirectory)
    {
        var volumes = Volumes(dataDirectory).ToList();
        var answers = await AskAsync([dataDirectory, .. volumes.Select(v => v.Path)]);
        var own = answers.GetValueOrDefault(dataDirectory)?.Device;
        var others = volumes.Where(v => answers.TryGetValue(v.Path, out var at) && at.Device != own).ToList();
        foreach (var (name, path) in others)
            answers[path].Disk.Volume = name;
        return [.. others.Select(v => answers[v.Path]).DistinctBy(a => a.Disk.Silent ? a.Disk.Path : $"{a.Device}").Select(a => a.Disk)];
    }

    private static LookedAt? Ask(string path)
    {
        try
        {
            using var file = FileSystem.Open(path, OpenFlags.Path);
            var (device, space) = (FileSystem.Status(file).Device, FileSystem.Space(path));
            return s_readOnly.Contains(space.MagicType) ? null : new LookedAt(device, new DiskFacts
            {
                Path = path, TotalBytes = (long)space.TotalBytes, FreeBytes = (long)space.AvailableBytes, TotalFiles = (long)space.TotalFiles, FreeFiles = (long)space.FreeFiles,
            });
        }
        catch (LinuxException)
        {
            return null;
        }
    }
}
