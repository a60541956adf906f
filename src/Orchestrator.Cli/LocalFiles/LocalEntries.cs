using System.Text;
using Orchestrator.Linux;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.LocalFiles;

/// <summary>Lists the user's files by calls that every system has. Links are never followed.</summary>
internal static class LocalEntries
{
    private const int DepthMost = 500;

    // Windows has no modes, and a script must be executable in a container.
    private const uint WindowsMode = 0x1ed;

    /// <summary>Lists a file, or a directory and then its content in the order of the names.</summary>
    /// <param name="file">The file or directory.</param>
    /// <param name="name">The name of its entry. With ".", the entries within it have no prefix.</param>
    /// <param name="enters">Returns whether the content of a directory is wanted, given its name.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static IEnumerable<(FileSystemInfo File, TarEntry Entry)> Walk(
        FileSystemInfo file, string name, Func<string, bool>? enters = null)
    {
        if ((!file.Exists && file.LinkTarget is null) || name.Count('/') > DepthMost)
            throw new IOException($"{file.FullName} cannot be read, is nested too deep, or its name is not UTF-8");
        if (IsSpecial(file.FullName))
            yield break;
        yield return (file, Describe(file, name));
        if (file is not DirectoryInfo { LinkTarget: null } directory || enters?.Invoke(name) == false)
            yield break;
        foreach (var child in directory.EnumerateFileSystemInfos().OrderBy(c => c.Name, StringComparer.Ordinal))
            foreach (var found in Walk(child, name == "." ? child.Name : $"{name}/{child.Name}", enters))
                yield return found;
    }

    public static FileSystemInfo At(string path) =>
        Directory.Exists(path) ? new DirectoryInfo(path) : new FileInfo(path);

    /// <summary>Returns whether a path is a socket, a pipe or a device. Other systems than Linux show such a path as an
    /// empty file, so an empty file must not be opened.</summary>
    public static bool IsSpecial(string path) => OperatingSystem.IsLinux()
        && FileSystem.Status(path)?.Kind
            is not (null or FileKind.Regular or FileKind.Directory or FileKind.SymbolicLink);

    /// <summary>Writes entries of <see cref="Walk"/> as a tar.</summary>
    public static void Pack(IEnumerable<(FileSystemInfo File, TarEntry Entry)> entries, Stream tar)
    {
        var (writer, buffer) = (new TarWriter(tar), new byte[1 << 16]);
        foreach (var (file, entry) in entries)
        {
            writer.Add(entry);
            if (entry.Size > 0)
                Copy(file.FullName, entry.Size, buffer, writer);
        }
        writer.Finish();
    }

    private static void Copy(string path, long size, byte[] buffer, TarWriter writer)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        for (int count; (count = file.Read(buffer)) > 0 && (size -= count) >= 0;)
            writer.WriteData(buffer.AsSpan(0, count));
        if (size != 0)
            throw new IOException($"{path} changed while it was read");
    }

    private static TarEntry Describe(FileSystemInfo file, string name)
    {
        var link = file.LinkTarget?.Replace(Path.DirectorySeparatorChar, '/');
        var (uid, gid) = OperatingSystem.IsLinux() && FileSystem.Status(file.FullName) is { } status
            ? (status.Uid, status.Gid) : (0, 0);
        return new()
        {
            Kind = link is not null ? TarEntryKind.SymbolicLink
                : file is DirectoryInfo ? TarEntryKind.Directory : TarEntryKind.Regular,
            Name = Encoding.UTF8.GetBytes(name),
            LinkName = Encoding.UTF8.GetBytes(link ?? ""),
            Mode = link is not null ? 0x1ff : OperatingSystem.IsWindows() ? WindowsMode : (uint)file.UnixFileMode,
            Uid = uid,
            Gid = gid,
            ModifiedSeconds = new DateTimeOffset(file.LastWriteTimeUtc).ToUnixTimeSeconds(),
            Size = link is null && file is FileInfo regular ? regular.Length : 0,
        };
    }
}
