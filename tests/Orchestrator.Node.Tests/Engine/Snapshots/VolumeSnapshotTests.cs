using System.Formats.Tar;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Snapshots;

/// <summary>Tests snapshots of volumes while containers write to them, with the real runtime.</summary>
[AfterGate]
public sealed class VolumeSnapshotTests
{
    // Appends to the first and to the last file in turn, with a large file between them. If a snapshot did not show one
    // moment, the two sizes would differ much.
    private const string Writer = "dd if=/dev/urandom of=/data/m bs=1M count=20 2>/dev/null; echo up; while true; do echo x >> /data/a; echo x >> /data/z; done";

    [Fact]
    public async Task A_snapshot_shows_one_moment_and_its_containers_go_on()
    {
        await using var lab = await EngineLab.OpenAsync();
        var writer = await StartWriterAsync(lab);
        using var tar = new MemoryStream();
        var snapshot = new VolumeSnapshot(lab.Engine, "data");
        await snapshot.WriteAsync("", tar, TestContext.Current.CancellationToken);
        var sizes = Sizes(tar);
        Assert.InRange(sizes["./a"] - sizes["./z"], 0, "x\n".Length);
        Assert.Equal(20 << 20, sizes["./m"]);
        Assert.True(snapshot.Frozen > TimeSpan.Zero);
        Assert.Equal((ContainerState.Running, false), (writer.State, lab.Engine.CgroupOf(writer).IsFrozen));
        Assert.Equal(["data"], Directory.GetFileSystemEntries(lab.Options.Volumes).Select(Path.GetFileName));
    }

    [Fact]
    public async Task A_snapshot_without_known_files_shows_one_moment_of_the_others()
    {
        await using var lab = await EngineLab.OpenAsync();
        await StartWriterAsync(lab);
        var (keys, quietSince) = (new HashSet<UInt128>(), await ChangingTree.AwaitNextStepAsync());
        var (snapshot, stop) = (new VolumeSnapshot(lab.Engine, "data"), TestContext.Current.CancellationToken);
        var first = new MarkedOutput(Stream.Null, (key, _) => keys.Add(key));
        await snapshot.WriteAsync("", new KnownFiles(new HashSet<UInt128>(), quietSince, maxKeys: 10), first, stop);
        bool HasChanged(string name) =>
            File.GetLastWriteTimeUtc(Path.Combine(lab.Engine.Volumes.PathOf("data"), name)) > quietSince;
        await Wait.UntilAsync(() => HasChanged("a") && HasChanged("z"), "further writes");
        using var tar = new MemoryStream();

        var second = new MarkedOutput(tar, (_, _) => { });
        await snapshot.WriteAsync("", new KnownFiles(keys, quietSince, maxKeys: 10), second, stop);

        var sizes = Sizes(tar);
        Assert.DoesNotContain("./m", sizes.Keys);
        Assert.InRange(sizes["./a"] - sizes["./z"], 0, "x\n".Length);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Only_a_volume_with_a_writer_waits_for_the_turn_of_other_copies(bool hasWriter)
    {
        await using var lab = await EngineLab.OpenAsync();
        var stop = TestContext.Current.CancellationToken;
        lab.Engine.Volumes.Create("data", new Dictionary<string, string>());
        if (hasWriter)
            await StartWriterAsync(lab);
        await lab.Engine.Volumes.CopyTurn.WaitAsync(stop);

        var writing = new VolumeSnapshot(lab.Engine, "data").WriteAsync("", Stream.Null, stop);

        var limit = hasWriter ? TimeSpan.FromSeconds(2) : TimeSpan.FromSeconds(30);
        Assert.Equal(hasWriter, await Task.WhenAny(writing, Task.Delay(limit, stop)) != writing);
        lab.Engine.Volumes.CopyTurn.Release();
        await writing;
    }

    [Fact]
    public async Task Containers_go_on_when_the_engine_died_while_they_stood_still()
    {
        await using var lab = await EngineLab.OpenAsync();
        var writer = await StartWriterAsync(lab);
        await new FrozenContainers(lab.Engine, lab.Engine.Volumes.NewFreezeRecord()).FreezeAsync([writer], TestContext.Current.CancellationToken);
        Assert.True(lab.Engine.CgroupOf(writer).IsFrozen);
        var engine = await lab.ReopenAsync();
        Assert.False(engine.CgroupOf(engine.Find(writer.Id)!).IsFrozen);
        Assert.Empty(engine.Volumes.FreezeRecords);
    }

    private static async Task<Container> StartWriterAsync(EngineLab lab)
    {
        var writer = await lab.StartAsync(lab.Shell(Writer, o => o with { Mounts = [new VolumeMount("data", "/data")] }));
        await EngineLab.SaysAsync(writer, "up");
        return writer;
    }

    private static Dictionary<string, long> Sizes(MemoryStream tar)
    {
        tar.Position = 0;
        using var reader = new TarReader(tar);
        var sizes = new Dictionary<string, long>();
        while (reader.GetNextEntry() is { } entry)
            sizes[entry.Name] = entry.Length;
        return sizes;
    }
}
