using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>Tests pools on disks that are full, or cannot reserve room.</summary>
public sealed class PoolDiskTests
{
    private const string Name = "data";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_read_only_pool_is_mounted_again_without_its_containers_once_the_disk_has_room()
    {
        await using var lab = await PoolLab.OpenAsync();
        using var disk = new PoolDisk("ext4", lab.Options.Volumes);
        var (volumes, recovery) = (lab.Engine.Volumes, new PoolRecovery(lab.Engine));
        ContainerOptions Use(string script) =>
            lab.Shell(script, options => options with { Mounts = [new VolumeMount(Name, "/v") { InPool = true }] });
        var user = await lab.StartAsync(Use("echo before >/v/file; echo ready; sleep 999"));
        var other = await lab.StartAsync(lab.Shell("sleep 999"));
        await EngineLab.SaysAsync(user, "ready");
        Assert.False(await recovery.RunAsync(Stop));
        await BreakAsync(disk, volumes);

        var failure = await Assert.ThrowsAsync<IOException>(() => recovery.RunAsync(Stop));

        Assert.Matches("read-only.*; free [0-9]+ MiB", failure.Message);
        Assert.Equal((ContainerState.Ended, ContainerState.Running), (user.State, other.State));
        Assert.Contains("orc volume failover", Assert.Throws<ContainerException>(
            () => lab.Engine.Create(Use("true"))).Message);
        disk.Free();
        Assert.True(await Wait.UntilSucceedsAsync(() => recovery.RunAsync(Stop), e => e is IOException, "the mount"));
        Assert.Equal("before\nafter\n", (await lab.RunAsync(Use("echo after >>/v/file; cat /v/file"))).Output);
    }

    [Theory]
    [InlineData("ext3", true)]
    [InlineData("ext4", false)]
    public void A_disk_without_fallocate_is_an_obstacle(string fileSystem, bool isObstacle)
    {
        using var disk = new PoolDisk(fileSystem);

        Assert.Equal(isObstacle, disk.Volumes.Pool.FindObstacle()?.Contains("fallocate") ?? false);
        Assert.Empty(Directory.GetFiles(disk.Root));
    }

    [Theory]
    [InlineData(0x2FC12FC1, true)]
    [InlineData(0xEF53, false)]
    public void A_pool_file_on_zfs_gets_a_warning(long magicType, bool warns) =>
        Assert.Equal(warns, PoolFile.WarningFor(".pool.img", magicType) is not null);

    [Fact]
    public void No_container_can_start_on_a_full_or_read_only_disk()
    {
        using var disk = new PoolDisk("ext4");
        var options = new EngineOptions(disk.Root, Path.GetTempPath(), "");
        Directory.CreateDirectory(options.Containers);
        Directory.CreateDirectory(options.Volumes);
        var room = new StartRoom(options);

        disk.Fill();
        Assert.Contains("is full", room.FindObstacle());
        disk.Free();
        Assert.Null(room.FindObstacle());
        Mounts.Mount("none", disk.Root, null, MountFlags.Remount | MountFlags.ReadOnly);
        Assert.Contains("is read-only", room.FindObstacle());
    }

    // The trim gives the reserved blocks back to the disk. It spares those for the next metadata, so that is moved.
    private static Task BreakAsync(PoolDisk disk, VolumeStore volumes)
    {
        volumes.Pool.Sync();
        PoolTool.Run("fstrim", volumes.Pool.LiveDirectory);
        disk.Fill();
        return Wait.UntilAsync(() =>
        {
            Record.Exception(() => volumes.WriteRandom(Name, "large", 1));
            Record.Exception(() => PoolTool.Run("btrfs", "balance", "start", "-m", volumes.Pool.LiveDirectory));
            Record.Exception(volumes.Pool.Sync);
            return volumes.Pool.IsReadOnly;
        });
    }
}
