namespace Orchestrator.Linux;

[Flags]
public enum MountFlags : ulong
{
    None = 0,
    ReadOnly = 1,
    NoSetId = 2,
    NoDevices = 4,
    NoExecute = 8,
    Synchronous = 16,
    Remount = 32,
    NoSymbolicFollow = 256,
    NoAccessTime = 1024,
    NoDirectoryAccessTime = 2048,
    Bind = 4096,
    Move = 8192,
    Recursive = 16384,
    Silent = 32768,
    Unbindable = 1 << 17,
    Private = 1 << 18,
    Slave = 1 << 19,
    Shared = 1 << 20,
    RelativeAccessTime = 1 << 21,
    StrictAccessTime = 1 << 24,
}

public sealed record MountPoint(
    string Root, string Path, string FileSystem, string Source, string Options, string SuperOptions)
{
    /// <summary>True if the file system itself takes no writes, as after an error. Newer kernels have their own words
    /// for that.</summary>
    public bool IsReadOnly => SuperOptions.Split(',').Any(option => option is "ro" or "emergency_ro" or "shutdown");
}

public static unsafe class Mounts
{
    private const int Force = 1, Detach = 2, NoFollow = 8;

    public static void Mount(string source, string target, string? type, MountFlags flags, string? data = null)
    {
        fixed (byte* s = Libc.Z(source), t = Libc.Z(target), k = type is null ? null : Libc.Z(type), d = data is null ? null : Libc.Z(data))
            Libc.Check(Libc.mount(s, t, k, (nuint)flags, d), $"mount {type ?? source} on {target}");
    }

    public static void Bind(string source, string target, bool recursive = false) =>
        Mount(source, target, null, MountFlags.Bind | (recursive ? MountFlags.Recursive : MountFlags.None));

    /// <summary>
    /// Unmounts at once; processes can still use files that are open. Returns false if nothing is mounted there.
    /// </summary>
    public static bool Unmount(string target)
    {
        fixed (byte* t = Libc.Z(target))
        {
            if (Libc.umount2(t, Detach | NoFollow) == 0)
                return true;
            var error = Libc.Error($"unmount {target}");
            return error.Errno is Errno.EINVAL or Errno.ENOENT ? false : throw error;
        }
    }

    /// <summary>Lets all calls fail that wait for the server of a network file system. The mount stays.</summary>
    public static void AbortCalls(string target)
    {
        // The kernel aborts the calls before it finds that the mount is busy, which this handle makes sure of.
        using var busy = FileSystem.Open(target, OpenFlags.Path);
        fixed (byte* t = Libc.Z(target))
            _ = Libc.umount2(t, Force | NoFollow);
    }

    /// <summary>Lists the mounts that a process sees. The process is a pid, or <c>self</c>.</summary>
    public static IReadOnlyList<MountPoint> Read(string process = "self") =>
        [.. File.ReadLines($"/proc/{process}/mountinfo").Select(Parse)];

    /// <summary>Returns the mount on which a path without links lies.</summary>
    public static MountPoint Containing(string path) =>
        Read().Where(m => (path + "/").StartsWith(m.Path.TrimEnd('/') + "/", StringComparison.Ordinal))
            .OrderBy(m => m.Path.Length).LastOrDefault() ?? new("/", "/", "", "", "", "");

    /// <summary>
    /// Lists the mounts of file systems whose type begins with the given text. Only their lines are parsed, because a
    /// busy machine has hundreds of other mounts.
    /// </summary>
    public static IReadOnlyList<MountPoint> OfFileSystem(string beginning)
    {
        var found = new List<MountPoint>();
        foreach (var line in FileSystem.ReadText("/proc/self/mountinfo").AsSpan().EnumerateLines())
        {
            // The text " - " occurs only before the type of the file system, because spaces in paths are escaped.
            if (line.IndexOf(" - ") is var at and >= 0 && line[(at + 3)..].StartsWith(beginning))
                found.Add(Parse(line.ToString()));
        }
        return found;
    }

    /// <summary>Parses one line of mountinfo(5).</summary>
    public static MountPoint Parse(string line)
    {
        var halves = line.Split(" - ", 2);
        var left = halves[0].Split(' ');
        var right = halves[1].Split(' ');
        return new MountPoint(Unescape(left[3]), Unescape(left[4]), right[0], Unescape(right[1]), left[5], right.Length > 2 ? right[2] : "");
    }

    private static string Unescape(string field) => field
        .Replace("\\040", " ", StringComparison.Ordinal).Replace("\\011", "\t", StringComparison.Ordinal)
        .Replace("\\012", "\n", StringComparison.Ordinal).Replace("\\134", "\\", StringComparison.Ordinal);
}
