using Xunit;

namespace Orchestrator.Testing;

/// <summary>A small file system whose writes can be made to hang.</summary>
public sealed class StallingDisk : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-disk-");

    private StallingDisk() => Path = _directory.CreateSubdirectory("disk").FullName;

    public string Path { get; }

    /// <summary>Skips the test where nothing can be mounted.</summary>
    public static StallingDisk Mount()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root, to mount a small file system");
        var disk = new StallingDisk();
        var image = $"{disk.Path}.img";
        File.WriteAllBytes(image, []);
        if (SmallDisk.Run("mkfs.ext4", "-q", image, "64M") && SmallDisk.Run("mount", "-o", "loop", image, disk.Path))
            return disk;
        disk.Dispose();
        throw new IOException($"{image} cannot be made or mounted");
    }

    public async Task StallDuringAsync(Func<Task> work)
    {
        Assert.True(SmallDisk.Run("fsfreeze", "--freeze", Path));
        try
        {
            await Task.Run(work).WaitAsync(TimeSpan.FromSeconds(50));
        }
        finally
        {
            SmallDisk.Run("fsfreeze", "--unfreeze", Path);
        }
    }

    public void Dispose()
    {
        SmallDisk.Run("umount", "-l", Path);
        _directory.Delete(recursive: true);
    }
}
