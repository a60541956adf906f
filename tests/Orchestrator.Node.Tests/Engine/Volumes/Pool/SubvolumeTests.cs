using System.Text;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>No snapshot has the files of a subvolume within a volume.</summary>
[AfterGate]
public sealed class SubvolumeTests
{
    private const string Name = "data", Inner = "deep/store";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("create /data/store")]
    [InlineData("snapshot /data /data/store")]
    public async Task A_container_is_told_that_its_volume_has_no_subvolumes(string command)
    {
        await using var lab = await PoolLab.OpenAsync();
        var programs = ((string[])["/usr", "/lib", "/lib64"]).Select(path => new BindMount(path, path, true));
        ContainerMount[] mounts = [new VolumeMount(Name, "/data") { InPool = true }, .. programs];

        var (_, output) = await lab.RunAsync(
            lab.Shell($"{PoolTool.Find("btrfs")} subvolume {command}", options => options with { Mounts = mounts }));

        Assert.Contains("Inappropriate ioctl for device", output);
        Assert.Empty(lab.Engine.Volumes.SubvolumesIn(Name));
    }

    [Fact]
    public async Task No_snapshot_counts_as_a_copy_until_the_subvolume_is_gone()
    {
        await using var lab = await PoolLab.OpenAsync();
        var (volumes, group) = (lab.Engine.Volumes, new GroupSnapshot(lab.Engine, [Name]));
        var last = Begin(volumes);

        var failure = await Assert.ThrowsAsync<IOException>(() => group.TakeAsync(last, Stop));

        Assert.Contains($"subvolume \"{Inner}\"", failure.Message);
        VolumePool.DeleteSubvolume(volumes.FileOf(Name, Inner));
        Assert.NotEqual(last, await group.TakeAsync(last, Stop));
    }

    [Fact]
    public async Task A_backup_has_the_files()
    {
        await using var lab = await PoolLab.OpenAsync();
        Begin(lab.Engine.Volumes);
        using var tar = new MemoryStream();

        await new VolumeSnapshot(lab.Engine, Name).WriteAsync("", tar, Stop);

        Assert.Contains("precious", Encoding.ASCII.GetString(tar.ToArray()));
    }

    [Fact]
    public void A_former_owner_keeps_the_files_although_the_volume_itself_is_unchanged()
    {
        using var disk = new PoolDisk();

        disk.Volumes.Retire(Name, "", Begin(disk.Volumes));

        AssertKept(disk.Volumes, PoolSnapshot.Unsent);
        AssertOldFilesCanGo(disk.Volumes);
    }

    [Fact]
    public void A_restore_keeps_the_replaced_files()
    {
        using var disk = new PoolDisk();
        disk.Volumes.Clone(Name, Begin(disk.Volumes), "restored");

        disk.Volumes.Settle(Name, "restored");

        AssertKept(disk.Volumes, PoolSnapshot.Replaced);
    }

    [Fact]
    public void The_files_leave_the_pool_with_their_volume()
    {
        using var disk = new PoolDisk();
        Begin(disk.Volumes);

        disk.Volumes.Use(Name, "plain", inPool: false);

        AssertHasFiles(disk.Volumes.PathOf(Name));
        AssertOldFilesCanGo(disk.Volumes);
    }

    [Fact]
    public void Subvolumes_are_found_in_any_number_and_depth()
    {
        using var disk = new PoolDisk();
        disk.Volumes.CreatePooled(Name);
        SendStreamTests.MakeLongPath(disk.Volumes, Name);
        PoolTool.Run(
            "find", disk.Volumes.PathOf(Name), "-mindepth", "25", "-execdir", PoolTool.Find("btrfs")!, "subvolume",
            "create", "store", ";");
        Assert.Single(disk.Volumes.SubvolumesIn(Name));

        foreach (var number in Enumerable.Range(0, 260))
            Btrfs.CreateSubvolume(disk.Volumes.FileOf(Name, FormattableString.Invariant($"s{number}")));

        Assert.Equal(255, disk.Volumes.SubvolumesIn(Name).Count);
    }

    // The result is a snapshot as release 0.3.0 made them.
    private static string Begin(VolumeStore volumes)
    {
        volumes.CreatePooled(Name);
        Directory.CreateDirectory(volumes.FileOf(Name, "deep"));
        Btrfs.CreateSubvolume(volumes.FileOf(Name, Inner));
        File.WriteAllText(volumes.FileOf(Name, $"{Inner}/file"), "precious");
        Btrfs.Snapshot(volumes.FileOf(Name, Inner), volumes.FileOf(Name, $"{Inner}/frozen"), isReadOnly: true);
        return volumes.Snap(Name);
    }

    private static void AssertOldFilesCanGo(VolumeStore volumes)
    {
        var replaced = Assert.Single(volumes.ReplacedFiles.List()).Id;
        AssertHasFiles(volumes.ReplacedFiles.PathOf(replaced));
        Assert.True(volumes.ReplacedFiles.Delete(replaced));
        Assert.Empty(Directory.GetFileSystemEntries(volumes.Pool.LiveDirectory));
    }

    private static void AssertKept(VolumeStore volumes, string kind) => AssertHasFiles(volumes.SnapshotPath(
        Name, Assert.Single(volumes.Snapshots.List(Name), snapshot => snapshot.Kind == kind).Name));

    private static void AssertHasFiles(string directory) => Assert.All(
        ["file", "frozen/file"],
        file => Assert.Equal("precious", File.ReadAllText(Path.Combine(directory, Inner, file))));
}
