using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Engine.Snapshots;

[AfterGate]
public sealed class LocalCopiesTests
{
    private const string Writer = "echo x >/a/f; echo x >/z/f; echo up; while :; do echo x >>/a/f; echo x >>/z/f; done";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Two_volumes_show_the_same_moment_and_their_writer_goes_on(bool isFirstPooled, bool isLastPooled)
    {
        await using var lab = await PoolLab.OpenAsync();
        ContainerMount[] mounts =
        [
            new VolumeMount("a", "/a") { InPool = isFirstPooled }, new VolumeMount("z", "/z") { InPool = isLastPooled },
        ];
        var writer = await lab.StartAsync(lab.Shell(Writer, options => options with { Mounts = mounts }));
        await EngineLab.SaysAsync(writer, "up");

        await CopyAsync(lab, new CopyOrder("a", "", "first"), new CopyOrder("z", "", "last"));

        long SizeIn(string arrival) => new FileInfo(Path.Combine(lab.Engine.Volumes.ArrivalPath(arrival), "f")).Length;
        Assert.InRange(SizeIn("first") - SizeIn("last"), 0, "x\n".Length);
        Assert.Equal((ContainerState.Running, false), (writer.State, lab.Engine.CgroupOf(writer).IsFrozen));
    }

    [Theory, InlineData(false, true), InlineData(true, true), InlineData(false, false)]
    public async Task A_writer_is_paused_only_for_the_shared_moment_and_runs_again_without_an_answer(
        bool isPooled, bool answers)
    {
        await using var lab = await PoolLab.OpenAsync();
        ContainerMount[] mounts = [new VolumeMount("a", "/a") { InPool = isPooled }, new VolumeMount("z", "/z")];
        var writer = await lab.StartAsync(lab.Shell(Writer, options => options with { Mounts = mounts }));
        await EngineLab.SaysAsync(writer, "up");
        var stages = new List<(bool IsFrozen, int Turns, long Bytes)>();
        Task Note(Task answer)
        {
            var bytes = new FileInfo(lab.Engine.Volumes.FileOf("a", "f")).Length;
            stages.Add((lab.Engine.CgroupOf(writer).IsFrozen, lab.Engine.Volumes.CopyTurn.CurrentCount, bytes));
            return answer;
        }

        var (done, last) = (Task.CompletedTask, answers ? Task.CompletedTask : new TaskCompletionSource().Task);
        var copies = new LocalCopies(lab.Engine, [new CopyOrder("a", "", "copy")])
        {
            Moment = new SharedMoment(() => Note(done), () => Note(done), () => Note(last)),
        };
        await copies.MakeAsync(Stop);

        Assert.Equal([(false, 1), (false, 1), (true, 1)], stages.Select(stage => (stage.IsFrozen, stage.Turns)));
        Assert.Equal(stages[2].Bytes, new FileInfo(Path.Combine(lab.Engine.Volumes.ArrivalPath("copy"), "f")).Length);
        Assert.Equal((!answers, false), (copies.HasMissedMoment, lab.Engine.CgroupOf(writer).IsFrozen));
    }

    [Fact]
    public async Task A_clone_stays_in_the_pool_and_its_writes_and_removal_leave_the_original_alone()
    {
        await using var lab = await PoolLab.OpenAsync();
        var volumes = lab.Engine.Volumes;
        volumes.CreatePooled("data");
        File.WriteAllText(volumes.FileOf("data", "f"), "then");
        var snapshot = volumes.Snap("data");
        File.WriteAllText(volumes.FileOf("data", "f"), "now");

        await CopyAsync(lab, new CopyOrder("data", "", "clone", snapshot));
        volumes.Settle("copy", "clone");
        volumes.Use("copy", "container", inPool: false);

        Assert.Equal((true, "then"), (volumes.IsPooled("copy"), File.ReadAllText(volumes.FileOf("copy", "f"))));
        File.WriteAllText(volumes.FileOf("copy", "f"), "changed");
        volumes.Remove("copy");
        Assert.Equal("now", File.ReadAllText(volumes.FileOf("data", "f")));
        Assert.Equal([volumes.PathOf("data")], Directory.GetDirectories(volumes.Pool.LiveDirectory));
        Assert.Equal([snapshot], volumes.History("data"));
    }

    [Fact]
    public async Task A_clone_is_refused_if_its_changes_could_displace_snapshots()
    {
        await using var lab = await PoolLab.OpenAsync();
        lab.Engine.Volumes.CreatePooled("data");
        lab.Engine.Volumes.WriteRandom("data", "f", 150);

        await Assert.ThrowsAsync<PoolFullException>(() => CopyAsync(lab, new CopyOrder("data", "", "clone")));

        Assert.Empty(lab.Engine.Volumes.ListArrivals());
        Assert.Single(Directory.GetDirectories(lab.Engine.Volumes.Pool.LiveDirectory));
    }

    [Fact]
    public async Task A_pool_that_is_almost_full_still_gives_a_copy_for_a_backup()
    {
        await using var lab = await PoolLab.OpenAsync();
        var volumes = lab.Engine.Volumes;
        volumes.CreatePooled("data");
        DurableFile.Allocate(volumes.FileOf("data", "f"), volumes.Pool.FreeBytes - volumes.Pool.ReserveBytes);
        volumes.Pool.Sync();

        await new LocalCopies(lab.Engine, [new CopyOrder("data", "", "clone")]) { IsBrief = true }.MakeAsync(Stop);

        Assert.Equal(["clone"], volumes.ListArrivals());
    }

    [Fact]
    public void A_copy_must_leave_as_much_room_as_it_takes_and_a_tenth_of_the_disk()
    {
        using var disk = new PoolDisk("ext4");
        var half = disk.Volumes.Free.Bytes / 2;

        disk.Volumes.CheckSpareRoom("a copy", new DiskRoom(half - PoolLab.Mebibyte, 1));
        Assert.Throws<ContainerException>(() => disk.Volumes.CheckSpareRoom("a copy", new DiskRoom(half + 4096, 1)));
        DurableFile.Allocate(Path.Combine(disk.Root, ".filler"), 2 * half - 50 * PoolLab.Mebibyte);
        Assert.Throws<ContainerException>(() => disk.Volumes.CheckSpareRoom("a copy", new DiskRoom(4096, 1)));
    }

    [Fact]
    public async Task Missing_files_and_a_cancelled_copy_leave_nothing()
    {
        await using var lab = await EngineLab.OpenAsync();
        lab.Engine.Volumes.Create("data", new Dictionary<string, string>());
        var order = new CopyOrder("data", "", "copy");

        await Assert.ThrowsAsync<ContainerException>(() => CopyAsync(lab, order, new CopyOrder("lost", "", "other")));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => new LocalCopies(lab.Engine, [order]).MakeAsync(new CancellationToken(canceled: true)));

        Assert.Equal(["data"], Directory.GetFileSystemEntries(lab.Options.Volumes).Select(Path.GetFileName));
    }

    private static Task CopyAsync(EngineLab lab, params CopyOrder[] orders) =>
        new LocalCopies(lab.Engine, orders).MakeAsync(Stop);
}
