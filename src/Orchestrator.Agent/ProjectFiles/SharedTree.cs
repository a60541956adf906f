using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>A directory in which containers may write at any time. No method follows a link within it.</summary>
internal sealed class SharedTree(ByteDirectory top) : IDisposable
{
    // No listing has this content.
    private const string Other = "other";

    public ByteDirectory Top => top;

    public ulong Inode => top.Status("."u8)!.Value.Inode;

    /// <summary>Opens a directory. Its own path may be a link, as that of a bind mount often is.</summary>
    public static SharedTree Open(string path) => new(ByteDirectory.Open(path + "/."));

    public static byte[] LastNameOf(string name) => Encoding.UTF8.GetBytes(ByteName.Split(name).Name);

    /// <summary>Returns null if the path is missing, is no directory, or has a link.</summary>
    public ByteDirectory? Enter(string name)
    {
        using var handle = OpenBelow(name.Length == 0 ? "." : name, FileKind.Directory);
        return handle is null ? null : ByteDirectory.Open(handle);
    }

    public ByteDirectory? ParentOf(string name) => Enter(ByteName.Split(name).Parent);

    public SafeFileHandle? OpenBelow(string name, FileKind kind) => top.Below(Encoding.UTF8.GetBytes(name), kind);

    public FileStatus? StatusOf(string name)
    {
        using var parent = ParentOf(name);
        return parent?.Status(LastNameOf(name));
    }

    /// <summary>Returns the content of an entry as in a listing, or the empty text if it is missing.</summary>
    public string ContentOf(string name)
    {
        using var parent = ParentOf(name);
        return parent?.Status(LastNameOf(name))?.Kind switch
        {
            null => "",
            FileKind.Directory => ArchiveListing.Directory,
            FileKind.SymbolicLink => ArchiveListing.OfLink(parent!.ReadLink(LastNameOf(name))),
            FileKind.Regular => ContentOfFile(name),
            _ => Other,
        };
    }

    public IEnumerable<string> EntriesOf(string name)
    {
        using var directory = Enter(name);
        return directory?.List().ConvertAll(entry => ByteName.Join(name, Encoding.UTF8.GetString(entry))) ?? [];
    }

    public bool IsOpenForWriting(string name)
    {
        using var file = StatusOf(name)?.Kind == FileKind.Regular ? OpenBelow(name, FileKind.Regular) : null;
        return file is not null && ByteDirectory.IsOpenForWriting(file);
    }

    public void Dispose() => top.Dispose();

    private string ContentOfFile(string name)
    {
        using var file = OpenBelow(name, FileKind.Regular);
        if (file is null
            || FileSystem.Status(file) is not { Kind: FileKind.Regular, Size: <= FileLimits.BytesMost } status)
            return Other;
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (buffer, offset) = (new byte[Math.Min(status.Size + 1, 1 << 16)], 0L);
        for (int count; offset <= (long)status.Size && (count = RandomAccess.Read(file, buffer, offset)) > 0;)
        {
            sha.AppendData(buffer, 0, count);
            offset += count;
        }
        return ArchiveListing.OfFile(sha.GetHashAndReset());
    }
}
