using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>A directory for volumes. It can be a small file system of its own, which a test may fill.</summary>
internal sealed class PoolDisk : IDisposable
{
    private readonly DirectoryInfo _parent;

    public PoolDisk(string? fileSystem = null, string? at = null)
    {
        PoolLab.SkipWithoutBtrfs();
        _parent = Directory.CreateTempSubdirectory("orc-pool-");
        Root = at ?? _parent.CreateSubdirectory("volumes").FullName;
        Volumes = new VolumeStore(Root, PoolLab.PoolBytes);
        if (fileSystem is null)
            return;
        var image = Path.Combine(_parent.FullName, "disk");
        PoolTool.Run("truncate", "--size", "1G", image);
        PoolTool.Run($"mkfs.{fileSystem}", "-q", "-m0", image);
        PoolTool.Run("mount", "-o", "loop", image, Root);
    }

    public string Root { get; }

    public VolumeStore Volumes { get; }

    private string Filler => Path.Combine(Root, ".filler");

    public void Fill()
    {
        DurableFile.Allocate(Filler, (long)FileSystem.Space(Root).AvailableBytes - PoolLab.Mebibyte);
        Xunit.Assert.ThrowsAny<IOException>(() => PoolTool.Run("cp", "--sparse=never", "/dev/zero", Filler + "2"));
    }

    public void Free()
    {
        File.Delete(Filler);
        File.Delete(Filler + "2");
    }

    public void Dispose()
    {
        Volumes.Pool.Close();
        Mounts.Unmount(Root);
        _parent.Delete(recursive: true);
    }
}
