using System.Diagnostics;
using Xunit;

namespace Orchestrator.Testing;

/// <summary>A file system of 40 MB in memory, for tests that fill it.</summary>
public sealed class SmallDisk : IDisposable
{
    private readonly DirectoryInfo _directory;

    private SmallDisk(DirectoryInfo directory) => _directory = directory;

    public string Path => _directory.FullName;

    /// <summary>Skips the test where nothing can be mounted.</summary>
    public static SmallDisk Mount(string? path = null)
    {
        var disk = new SmallDisk(
            path is null ? Directory.CreateTempSubdirectory("orc-disk-") : Directory.CreateDirectory(path));
        if (Run("mount", "-t", "tmpfs", "-o", "size=40m", "tmpfs", disk.Path))
            return disk;
        disk._directory.Delete();
        Assert.Skip("needs root, to mount a small file system");
        return disk;
    }

    /// <summary>Writes a file until there is no room any more.</summary>
    public void Fill(string name)
    {
        using var file = File.Create(System.IO.Path.Combine(Path, name), bufferSize: 0);
        for (var part = new byte[1 << 20]; part.Length >= 512;)
        {
            try
            {
                file.Write(part);
            }
            catch (IOException)
            {
                part = part[..(part.Length / 2)];
            }
        }
    }

    public void UseUpInodes()
    {
        Assert.True(Run("mount", "-o", "remount,nr_inodes=1000", Path));
        for (var used = _directory.GetFileSystemInfos("*", SearchOption.AllDirectories).Length; used < 980; used++)
            File.WriteAllText($"{Path}/{used}", "");
    }

    public void Dispose()
    {
        Run("umount", "-l", Path);
        _directory.Delete();
    }

    internal static bool Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        process.StandardError.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
