using System.Runtime.Versioning;
using Orchestrator.Linux;

namespace Orchestrator.Execution;

/// <summary>The new content of a file, which takes the place of the old one in one step when it is committed. Until
/// then it is a draft, which disposing deletes. This works on any system, but only Linux also flushes the directory.
/// </summary>
public sealed class AtomicFile : IDisposable
{
    /// <summary>Modes of a new file. On Windows, it has the rights of its directory instead.</summary>
    public const uint OwnerOnly = 0x180, OwnerReads = 0x100, Usual = 0x1B6;

    private readonly string _path;
    private bool _isCommitted;

    /// <param name="draft">A path on the same file system. Writers that may run at once each need their own.</param>
    public AtomicFile(string path, uint mode = OwnerOnly, string? draft = null)
    {
        (_path, Draft) = (path, draft ?? path + ".new");
        Content = OperatingSystem.IsLinux() ? CreateOnLinux(Draft, mode) : CreateElsewhere(Draft, mode);
    }

    public string Draft { get; }

    /// <summary>It has no buffer.</summary>
    public FileStream Content { get; }

    /// <summary>Replaces a file that only its owner may read. When the call returns, it is on the disk.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        using var file = new AtomicFile(path);
        file.Content.Write(content);
        file.Commit();
    }

    /// <summary>Replaces a file that a power failure may lose or leave empty.</summary>
    /// <param name="owner">The user and group of the file, if it is not this process's own.</param>
    public static void WriteUnflushed(string path, ReadOnlySpan<byte> content, uint mode = Usual, uint? owner = null)
    {
        using var file = new AtomicFile(path, mode);
        file.Content.Write(content);
        if (owner is { } user && OperatingSystem.IsLinux())
            FileSystem.ChangeOwner(file.Content.SafeFileHandle, user, user);
        file.CommitUnflushed();
    }

    public void Commit()
    {
        if (!OperatingSystem.IsLinux())
        {
            Content.Flush(flushToDisk: true);
            CommitUnflushed();
            return;
        }
        DurableFile.Flush(Content.SafeFileHandle, Draft);
        Content.Dispose();
        DurableFile.Rename(Draft, _path);
        _isCommitted = true;
    }

    public void CommitUnflushed()
    {
        Content.Dispose();
        File.Move(Draft, _path, overwrite: true);
        _isCommitted = true;
    }

    public void Dispose()
    {
        Content.Dispose();
        try
        {
            if (!_isCommitted)
                File.Delete(Draft);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The failure that has prevented the commit says more.
        }
    }

    // An earlier draft is removed, because it may have other rights or be a link. Each failure is an IOException.
    [SupportedOSPlatform("linux")]
    private static FileStream CreateOnLinux(string draft, uint mode)
    {
        FileSystem.Remove(draft);
        var file = FileSystem.Open(draft, OpenFlags.WriteOnly | OpenFlags.Create | OpenFlags.Exclusive, mode);
        return new FileStream(file, FileAccess.Write, bufferSize: 0);
    }

    private static FileStream CreateElsewhere(string draft, uint mode)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = (UnixFileMode)mode;
        File.Delete(draft);
        return new FileStream(draft, options);
    }
}
