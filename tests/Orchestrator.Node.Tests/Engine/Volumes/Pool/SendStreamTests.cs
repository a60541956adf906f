using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Xunit;
using static Orchestrator.Tests.Engine.Volumes.Pool.PoolLab;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

/// <summary>Sends unusual files between two real pools.</summary>
[AfterGate]
public sealed class SendStreamTests
{
    private const string Name = "data";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Holes_stay_holes_and_all_files_keep_their_content(bool usesBestFormat)
    {
        using PoolDisk first = new(), second = new();
        var (owner, format) = (first.Volumes, usesBestFormat ? SendFormats.For(true) : SendFormat.Filtered);
        owner.CreatePooled(Name);
        owner.WriteRandom(Name, "disk", 3);
        PoolTool.Run("truncate", "--size", "600M", owner.FileOf(Name, "disk"));
        owner.WriteRandom(Name, "kept", 1);
        var parent = await owner.CopyToAsync(second.Volumes, Name, null, format);
        PoolTool.Run("fallocate", "--punch-hole", "--offset", "1M", "--length", "2M", owner.FileOf(Name, "disk"));
        File.AppendAllBytes(owner.FileOf(Name, "kept"), new byte[100_001]);
        File.WriteAllBytes(owner.FileOf(Name, "short"), new byte[5000]);
        File.WriteAllBytes(owner.FileOf(Name, "zeros"), new byte[70_000]);

        var next = await owner.CopyToAsync(second.Volumes, Name, parent, format);

        var copy = second.Volumes.SnapshotPath(Name, next);
        Assert.Equal((ulong)Mebibyte, FileSystem.Status(Path.Combine(copy, "disk"))!.Value.AllocatedBytes);
        Assert.Empty(PoolTool.Run("diff", "--recursive", owner.PathOf(Name), copy));
    }

    [Fact]
    public async Task A_former_owner_takes_changes_that_share_blocks_with_its_own_snapshot()
    {
        using PoolDisk first = new(), second = new();
        var (former, owner) = (first.Volumes, second.Volumes);
        former.CreatePooled(Name);
        former.WriteRandom(Name, "old", 1);
        var parent = await former.CopyToAsync(owner, Name, null);
        owner.RecordCopy(Name, parent);
        owner.Settle(Name, "standby-7-9-0");
        PoolTool.Run("cp", "--reflink=always", owner.FileOf(Name, "old"), owner.FileOf(Name, "new"));
        File.Delete(owner.FileOf(Name, "old"));

        var next = await owner.CopyToAsync(former, Name, parent);

        Assert.Empty(PoolTool.Run("diff", "--recursive", owner.PathOf(Name), former.SnapshotPath(Name, next)));
        Assert.Equal(2, Directory.GetFileSystemEntries(former.Snapshots.DirectoryOf(Name)).Length);
    }

    [Fact]
    public async Task The_parent_of_a_stream_cannot_be_deleted_while_it_arrives()
    {
        using PoolDisk first = new(), second = new();
        var snapshots = second.Volumes.Snapshots;
        first.Volumes.CreatePooled(Name);
        var parent = await first.Volumes.CopyToAsync(second.Volumes, Name, null);
        var (next, pieces) = await first.Volumes.SendAsync(Name, parent);

        var stream = ReadAsync(pieces, () => Assert.False(snapshots.Delete(Name, parent)));
        await snapshots.ReceiveAsync(Name, next, stream, TestContext.Current.CancellationToken);

        Assert.True(snapshots.Delete(Name, parent));
    }

    [Theory]
    [InlineData(SendFormat.Plain)]
    [InlineData(SendFormat.Filtered)]
    public async Task A_path_that_is_too_long_is_named_as_the_cause(SendFormat format)
    {
        using var disk = new PoolDisk();
        disk.Volumes.CreatePooled(Name);
        MakeLongPath(disk.Volumes, Name);

        var failure = await Assert.ThrowsAsync<PoolToolException>(() => disk.Volumes.SendAsync(Name, null, format));

        Assert.Matches("^btrfs send failed: .*File name too long$", failure.Message);
    }

    [Theory]
    [InlineData("btrfs-progs v5.16.2", false)]
    [InlineData("btrfs-progs v6.2", true)]
    [InlineData("btrfs-progs v6.14\n-EXPERIMENTAL -INJECT +LZO", true)]
    [InlineData("", false)]
    public void Only_recent_programs_get_holes(string version, bool isRecent) =>
        Assert.Equal(isRecent, SendFormats.IsRecent(version));

    internal static void MakeLongPath(VolumeStore volumes, string name) => PoolTool.Run(
        "mkdir", "--parents", volumes.FileOf(name, string.Join('/', Enumerable.Repeat(new string('d', 200), 25))));
}
