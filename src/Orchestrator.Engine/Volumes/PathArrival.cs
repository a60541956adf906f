using System.Text;
using Orchestrator.Engine.Archives;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Volumes;

/// <summary>New files for the directory of a bind mount. They are stored inside it and not beside it, because the
/// directory may be a mount point.</summary>
/// <param name="path">The directory.</param>
/// <param name="id">Identifies the move or the restore.</param>
public sealed class PathArrival(string path, string id)
{
    private const string Prefix = ".orc-arrival.", Unfinished = ".unfinished", Complete = ".complete";
    private const string New = "new", Old = "old", Emptied = "emptied";

    // Marks the arrivals of this process, so that a clean-up after a crash leaves them alone.
    private static readonly string s_process = "." + Guid.NewGuid().ToString("N")[..8];

    internal bool IsComplete => Directory.Exists(Place);

    /// <summary>The directory that has the former files after <see cref="Replace"/>.</summary>
    internal string OldFiles => Path.Combine(Place, Old);

    internal string NewFiles => Path.Combine(Place, New);

    private string Place => Path.Combine(path, Prefix + id + Complete);

    /// <summary>Returns whether the path is a directory without files of a user.</summary>
    public static bool IsEmpty(string path) => Directory.Exists(path)
        && Directory.EnumerateFileSystemEntries(path).Select(Path.GetFileName).All(name => IsNoData(name!));

    /// <summary>Finds out whether files could arrive at the path, and creates nothing.</summary>
    /// <exception cref="ContainerException">They could not.</exception>
    public static void Check(string path)
    {
        var nearest = FindNearest(File.Exists(path) ? Path.GetDirectoryName(path)! : path);
        if (!Directory.Exists(nearest))
            throw new ContainerException($"{path} cannot be made, because {nearest} is no directory");
        if (Mounts.Containing(FileSystem.RealPath(nearest)).Options.Split(',').Contains("ro"))
            throw new ContainerException($"{path} is on a read-only file system");
        if (nearest == path)
            RefuseInnerMounts(path);
    }

    internal static ulong DiskOf(string path) =>
        FileSystem.Status(FileSystem.RealPath(FindNearest(path)))?.Device ?? 0;

    public void Delete() => FileTree.DeleteLeftover(Place);

    /// <summary>Ends an arrival whose files are in place. The former ones stay here if the trash cannot take them.
    /// </summary>
    internal void End(ReplacedStore? trash, string volume, DataStamp? stamp)
    {
        if (trash?.KeepFiles(OldFiles, volume, "other files have arrived", stamp) == false)
            DurableFile.Rename(OldFiles, Path.Combine(path, $"{Prefix}{id}.{Old}"));
        Delete();
    }

    internal static void DeleteUnfinished(string path)
    {
        if (!Directory.Exists(path))
            return;
        using var directory = WholeTree.Open(path);
        foreach (var name in Directory.GetDirectories(path, $"{Prefix}*{Unfinished}").Select(Path.GetFileName))
            if (!name!.Contains(s_process, StringComparison.Ordinal))
                directory.Remove(Encoding.UTF8.GetBytes(name));
    }

    internal Task<T> FillAsync<T>(Func<string, Task<T>> fill)
    {
        // The files keep their modes, but on their former machine a parent may have kept other users out.
        DeliveredPaths.MakeParent(path);
        Directory.CreateDirectory(path);
        RefuseInnerMounts(path);
        return ReceiveAsync(fill);
    }

    internal async Task<T> ReceiveAsync<T>(Func<string, Task<T>> fill)
    {
        var unfinished = Path.Combine(path, Prefix + id + s_process + Unfinished);
        try
        {
            FileSystem.MakeDirectory(unfinished, 0x1c0);
            var result = await fill(Directory.CreateDirectory(Path.Combine(unfinished, New)).FullName);
            DurableFile.FlushFileSystem(unfinished);
            DurableFile.Rename(unfinished, Place);
            return result;
        }
        finally
        {
            FileTree.DeleteLeftover(unfinished);
        }
    }

    /// <summary>Puts the new files in the place of the present ones. It can be repeated after a crash.</summary>
    internal void Replace()
    {
        using var target = WholeTree.Open(path);
        using var fresh = ByteDirectory.Open(NewFiles);
        if (!File.Exists(Path.Combine(Place, Emptied)))
        {
            using var old = ByteDirectory.Open(Directory.CreateDirectory(OldFiles).FullName);
            CopyAttributes(target, old);
            foreach (var name in target.List().Where(name => !IsArrival(ByteName.FromBytes(name))))
                target.Move(name, old);
            target.SyncFileSystem();
            AtomicFile.Write(Path.Combine(Place, Emptied), []);
        }
        // A backup or a move can bring the remains of an interrupted arrival along, which may still be here, too.
        foreach (var name in fresh.List().Where(name => !IsArrival(ByteName.FromBytes(name))))
            fresh.Move(name, target);
        CopyAttributes(fresh, target);
        target.SyncFileSystem();
    }

    /// <summary>Like <see cref="Replace"/>, but it does nothing if the directory has got other files.</summary>
    internal void AddIfEmpty()
    {
        if (File.Exists(Path.Combine(Place, Emptied)) || IsEmpty(path))
            Replace();
    }

    private static string FindNearest(string path) =>
        Path.Exists(path) ? path : FindNearest(Path.GetDirectoryName(path) ?? "/");

    private static void RefuseInnerMounts(string path)
    {
        var real = FileSystem.RealPath(path);
        if (Mounts.Read().FirstOrDefault(m => m.Path.StartsWith(real + "/", StringComparison.Ordinal)) is { } inner)
            throw new ContainerException($"the files of {path} cannot be replaced, because {inner.Path} is a mount");
    }

    private static void CopyAttributes(ByteDirectory from, ByteDirectory to)
    {
        var status = from.Status("."u8)!.Value;
        to.SetOwner("."u8, status.Uid, status.Gid);
        to.SetMode("."u8, status.Permissions & 0xfff);
        foreach (var name in from.AttributeNames("."u8).Where(ExtendedAttributes.IsContent))
            to.SetAttribute("."u8, name, from.Attribute("."u8, name));
    }

    private static bool IsArrival(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    private static bool IsNoData(string name) => IsArrival(name) || name == "lost+found";
}
