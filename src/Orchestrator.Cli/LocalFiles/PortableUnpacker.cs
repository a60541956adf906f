using System.Text;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.LocalFiles;

/// <summary>Unpacks files, directories and links by calls that every system has. It never writes through a link,
/// because the tar comes from a container.</summary>
/// <param name="root">The directory that gets the entries.</param>
/// <param name="name">The new name of the first part of each path, or null.</param>
/// <param name="accepts">Returns whether an entry is unpacked.</param>
internal sealed class PortableUnpacker(string root, string? name, Func<TarEntry, bool> accepts)
{
    private const uint Permissions = 0x1ff;

    /// <exception cref="IOException">An entry cannot be written.</exception>
    public void Unpack(Stream tar)
    {
        var reader = new TarReader(tar);
        while (reader.Next() is { } entry)
            if (accepts(entry) && PathOf(entry, entry.DisplayName) is var path && path != root)
                Write(path, entry, reader);
    }

    private string PathOf(TarEntry entry, string inTar)
    {
        var parts = inTar.Split('/', StringSplitOptions.RemoveEmptyEntries).ToList();
        if (name is not null && parts.Count > 0)
            parts[0] = name;
        return parts.Where(part => part != ".").Aggregate(root, (parent, part) =>
            part == ".." || part.IndexOfAny(Path.GetInvalidFileNameChars()) >= 0
                || (parent != root && new FileInfo(parent).LinkTarget is not null)
                ? throw new IOException($"entry \"{entry.DisplayName}\" leads out of the directory")
                : Path.Combine(parent, part));
    }

    private void Write(string path, TarEntry entry, TarReader reader)
    {
        if (File.Exists(path) || new FileInfo(path).LinkTarget is not null)
            LocalEntries.At(path).Delete();
        if (entry.Kind == TarEntryKind.Directory)
            Directory.CreateDirectory(path);
        else if (entry.Kind == TarEntryKind.SymbolicLink)
            File.CreateSymbolicLink(path, Encoding.UTF8.GetString(entry.LinkName));
        else if (entry.Kind == TarEntryKind.HardLink)
            Copy(PathOf(entry, Encoding.UTF8.GetString(entry.LinkName)), path);
        else
            WriteFile(path, entry, reader);
    }

    // .NET cannot make hard links, and would copy the target of a symbolic link.
    private static void Copy(string source, string path)
    {
        if (new FileInfo(source).LinkTarget is { } target)
            File.CreateSymbolicLink(path, target);
        else
            File.Copy(source, path);
    }

    private static void WriteFile(string path, TarEntry entry, TarReader reader)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = (UnixFileMode)(entry.Mode & Permissions);
        using var file = new FileStream(path, options);
        foreach (var (offset, length) in entry.SparseMap ?? [(0, entry.Size)])
            for (file.Position = offset; file.Position < offset + length;)
                file.Write(reader.ReadData(offset + length - file.Position));
        file.SetLength(entry.Size);
    }
}
