using Orchestrator.Linux;

namespace Orchestrator.Transport;

/// <summary>Writes the files of a user on any system. Only Linux also flushes their directory.</summary>
public static class UserFile
{
    /// <summary>Replaces a file atomically. Only its owner may read it.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        if (OperatingSystem.IsLinux())
        {
            DurableFile.Write(path, content);
            return;
        }
        using (var file = CreatePrivate(path + ".new"))
        {
            file.Write(content);
            file.Flush(flushToDisk: true);
        }
        Rename(path + ".new", path);
    }

    /// <summary>Creates a file that only its owner may read. On Windows, it has the rights of its directory.</summary>
    public static FileStream CreatePrivate(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        File.Delete(path);
        return new(path, options);
    }

    /// <summary>Puts a flushed file in the place of another one.</summary>
    public static void Rename(string from, string to)
    {
        if (OperatingSystem.IsLinux())
            DurableFile.Rename(from, to);
        else
            File.Move(from, to, overwrite: true);
    }
}
