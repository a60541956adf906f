using System.Text;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.ProjectFiles;

/// <summary>Packs a file or directory of a project. The tar has no times, so equal files give equal bytes.</summary>
internal sealed class ProjectArchive
{
    private const int BlockBytes = 512, DepthMost = 100;
    private const uint WindowsMode = 0x1ed;

    private readonly List<(string Path, TarEntry Entry)> _entries = [];
    private readonly ProjectLinks _links;
    private long _bytes;

    private ProjectArchive(ProjectLinks links) => _links = links;

    /// <exception cref="IOException">The files are too large, or a link leaves the project.</exception>
    /// <exception cref="UnauthorizedAccessException">A file cannot be read.</exception>
    public static byte[] Pack(string path, string project)
    {
        var archive = new ProjectArchive(new ProjectLinks(project));
        var real = archive._links.Follow(path);
        // All files are listed first, so that a huge directory is refused without being read.
        archive.Add(Directory.Exists(real) ? new DirectoryInfo(real) : new FileInfo(real), "", 0);
        return archive.Write();
    }

    /// <summary>Returns whether a path is a socket, a pipe or a device, which belongs to its machine.</summary>
    public static bool IsSpecial(string path) => OperatingSystem.IsLinux()
        && FileSystem.Status(path)?.Kind is not (null or FileKind.Regular or FileKind.Directory or FileKind.SymbolicLink);

    private void Add(FileSystemInfo file, string name, int depth)
    {
        if (!file.Exists && file.LinkTarget is null)
            throw new IOException($"{file.FullName} cannot be read, or its name is not UTF-8");
        if (IsSpecial(file.FullName))
            return;
        var entry = Describe(file, name.Length > 0 ? name : file is DirectoryInfo ? "." : "file");
        _entries.Add((file.FullName, entry));
        _bytes += entry.Size + BlockBytes;
        CheckLimits(depth);
        if (entry.Kind == TarEntryKind.SymbolicLink)
            _links.Follow(file.FullName);
        else if (file is DirectoryInfo directory)
            foreach (var child in directory.EnumerateFileSystemInfos().OrderBy(c => c.Name, StringComparer.Ordinal))
                Add(child, name.Length > 0 ? $"{name}/{child.Name}" : child.Name, depth + 1);
    }

    private void CheckLimits(int depth)
    {
        if (_bytes > FileLimits.BytesMost)
            throw new IOException($"it has more than {Amount.Bytes(FileLimits.BytesMost)}, which is the limit");
        if (_entries.Count > FileLimits.EntriesMost || depth > DepthMost)
            throw new IOException($"it has more than {FileLimits.EntriesMost} files or {DepthMost} levels");
    }

    // Owners and modes are kept, because a container sees them in a bind mount of Docker, too.
    private static TarEntry Describe(FileSystemInfo file, string name)
    {
        var status = OperatingSystem.IsLinux() ? FileSystem.Status(file.FullName) : null;
        var link = file.LinkTarget?.Replace(Path.DirectorySeparatorChar, '/');
        return new()
        {
            Kind = link is not null ? TarEntryKind.SymbolicLink
                : file is DirectoryInfo ? TarEntryKind.Directory : TarEntryKind.Regular,
            Name = Encoding.UTF8.GetBytes(name),
            LinkName = Encoding.UTF8.GetBytes(link ?? ""),
            Mode = OperatingSystem.IsWindows() || link is not null ? WindowsMode : (uint)file.UnixFileMode,
            Uid = status?.Uid ?? 0,
            Gid = status?.Gid ?? 0,
            ModifiedSeconds = 0,
            Size = link is null && file is FileInfo regular ? regular.Length : 0,
        };
    }

    private byte[] Write()
    {
        using var tar = new MemoryStream();
        var writer = new TarWriter(tar);
        foreach (var (path, entry) in _entries)
        {
            writer.Add(entry);
            if (entry.Size > 0)
                writer.WriteData(Read(path, entry.Size));
        }
        writer.Finish();
        _bytes = tar.Length;
        CheckLimits(0);
        return tar.ToArray();
    }

    private static byte[] Read(string path, long size)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        var content = new byte[size];
        return file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false) == size && file.ReadByte() < 0
            ? content : throw new IOException($"{path} changed while it was read");
    }
}
