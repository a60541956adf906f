using Orchestrator.Agent.Doctor;
using Orchestrator.Linux;
using Orchestrator.Model.Doctor;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Doctor;

/// <summary>A volume on a file system of its own can be full while the machine's disk has space, so the agent checks it
/// separately.</summary>
public sealed class DiskLookTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-disks-").FullName;
    private readonly List<string> _mounted = [];

    public void Dispose()
    {
        foreach (var path in _mounted)
            Mounts.Unmount(path);
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Only_volumes_with_a_file_system_of_their_own_are_named()
    {
        Lab.RequireRoot();
        var (bytes, files, _) = (Volume("bytes", "size=1m"), Volume("files", "size=1m,nr_inodes=3"), Volume("plain", null));
        var look = new DiskLook();
        Assert.Equal(["bytes", "files"], (await look.VolumesAsync(_directory)).Select(d => d.Volume).Order());
        Assert.All(await look.VolumesAsync(_directory), d => Assert.Null(FullDisks.Problem(d)));
        await File.WriteAllBytesAsync(Path.Combine(bytes, "x"), new byte[1 << 20], TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(Path.Combine(files, "x"), "", TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(Path.Combine(files, "y"), "", TestContext.Current.CancellationToken);
        Assert.Equal(
            ["volume bytes is 100% full: 0 B of 1 MiB left",
                "volume files has room for only 0 more files (inodes) of 3, even if it has free space"],
            (await look.VolumesAsync(_directory)).Select(FullDisks.Problem).Order());
    }

    private string Volume(string name, string? options)
    {
        var path = Directory.CreateDirectory(Path.Combine(_directory, "volumes", name, "_data")).FullName;
        if (options is not null)
        {
            Mounts.Mount("tmpfs", path, "tmpfs", MountFlags.None, options);
            _mounted.Add(path);
        }
        return path;
    }
}
