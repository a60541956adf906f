using CsCheck;
using Orchestrator.Agent.Volumes;
using Orchestrator.Control.Backups;
using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Snapshots;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Engine.Snapshots;

/// <summary>Saves a volume with the node's and the leader's code, and reads each backup with the real restic.</summary>
public sealed class ChangedFilesTests : IDisposable
{
    private const string Password = "correct horse";

    private readonly DirectoryInfo _place;
    private readonly List<string> _names = [];
    private long _sentBytes;
    private Action? _afterReadingAhead;

    public ChangedFilesTests()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/restic"), "needs restic");
        _place = Directory.CreateTempSubdirectory("orc-changes-");
    }

    private enum Way
    {
        InPlace,
        InGroup,
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _place.Delete(recursive: true);

    [Theory, AfterGate]
    [InlineData(false)]
    [InlineData(true)]
    public Task Each_backup_restores_exactly_whatever_happens_to_the_files(bool isPooled) =>
        Gen.Int.Seeded().SampleAsync(seed => CheckChangesAsync(isPooled, seed, backups: 4), iter: 1, threads: 1);

    [Theory, Slow(Part.Peers)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_long_history_restores_exactly(bool isPooled) =>
        Gen.Int.Seeded().SampleAsync(seed => CheckChangesAsync(isPooled, seed, backups: 15), iter: 1, threads: 1);

    [Theory, Slow(Part.Peers)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unchanged_files_are_neither_copied_nor_sent(bool isPooled)
    {
        await using var lab = await OpenAsync(isPooled);
        var data = lab.Engine.Volumes.PathOf("data");
        File.WriteAllBytes(Path.Combine(data, "old"), new byte[1 << 20]);
        await SaveAsync(lab, Way.InPlace, TimeSpan.Zero);

        foreach (var way in Enum.GetValues<Way>())
        {
            File.WriteAllText(Path.Combine(data, $"{way}"), "new");
            var copied = await SaveAsync(lab, way, TimeSpan.Zero);

            Assert.InRange(_sentBytes, 1, 10_000);
            Assert.Equal(isPooled || way == Way.InPlace ? [] : [$"{way}"], copied);
        }
    }

    [Fact, Slow(Part.Peers)]
    public async Task A_file_is_read_again_once_within_ten_weekly_backups()
    {
        await using var lab = await OpenAsync(isPooled: false);
        File.WriteAllBytes(Path.Combine(lab.Engine.Volumes.PathOf("data"), "old"), new byte[1 << 20]);
        var reads = 0;

        for (var week = 0; week <= 10; week++)
        {
            await SaveAsync(lab, Way.InPlace, TimeSpan.FromDays(7 * week));
            reads += _sentBytes > 1 << 20 ? 1 : 0;
        }

        Assert.Equal(2, reads);
    }

    [Fact, AfterGate]
    public async Task Files_that_were_read_ahead_need_no_copy_unless_they_change_again()
    {
        await using var lab = await OpenAsync(isPooled: false);
        var data = lab.Engine.Volumes.PathOf("data");
        var tree = new ChangingTree(data, new Random(7));
        await tree.ChangeAsync(100);
        File.WriteAllText(Path.Combine(data, "later"), "old");
        await SaveAsync(lab, Way.InPlace, TimeSpan.Zero);
        await TestCommands.RunAsync("chown", ["-R", "70:70", data]);
        _afterReadingAhead = () => File.WriteAllText(Path.Combine(data, "later"), "new");

        Assert.Equal(["later"], (await SaveAsync(lab, Way.InGroup, TimeSpan.Zero)).Intersect(ListFiles(data)));

        var id = File.ReadLines(Path.Combine(_place.FullName, _names[^1])).First();
        Assert.Equal(await ChangingTree.PackAsync(data), await RunResticAsync("dump", id, "volume.tar"));
        await RunResticAsync("check", "--read-data");
    }

    [Fact]
    public async Task A_file_that_was_written_lately_is_read_ahead_only_if_room_is_short()
    {
        File.WriteAllBytes(Path.Combine(_place.FullName, "table"), new byte[1000]);
        var known = new KnownFiles(new HashSet<UInt128>(), await ChangingTree.AwaitNextStepAsync(), maxKeys: 10);
        FilesAhead? List(long freeBytes, int days) => FilesAhead.TryList(
            _place.FullName, known, new DiskRoom(freeBytes, 1000), DateTimeOffset.UtcNow.AddDays(days));

        Assert.Null(List(1 << 20, 0));
        Assert.NotNull(List(2000, 0));
        Assert.NotNull(List(1 << 20, 1));
    }

    private static IEnumerable<string> ListFiles(string directory) =>
        new DirectoryInfo(directory).EnumerateFiles("*", new EnumerationOptions
        {
            RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint,
        }).Where(file => file.Length > 0).Select(file => file.Name);

    private static async Task<KnownFiles> AskKnownAsync(SnapshotWriter writer)
    {
        var keys = new HashSet<UInt128>();
        await writer.Known.SendAsync(data => Task.Run(() => keys.UnionWith(FileKeys.Decode(data.Known)), Stop));
        return new KnownFiles(keys, await ChangingTree.AwaitNextStepAsync(), FileKeys.MaxCount);
    }

    private static async Task ReadAheadAsync(string directory, SnapshotWriter writer)
    {
        var messages = new List<VolumeData>();
        var known = await AskKnownAsync(writer);
        var ahead = FilesAhead.TryList(directory, known, new DiskRoom(0, 0), DateTimeOffset.UtcNow);
        await using (var pieces = new MarkedPieces(data => Task.Run(() => messages.Add(data), Stop)))
            await ahead!.PackAsync(pieces.Output, Stop);
        await writer.StoreAheadAsync(messages.ToAsyncEnumerable(), Stop);
    }

    private async Task CheckChangesAsync(bool isPooled, int seed, int backups)
    {
        await using var lab = await OpenAsync(isPooled);
        var data = lab.Engine.Volumes.PathOf("data");
        var (tree, expected) = (new ChangingTree(data, new Random(seed)), new List<byte[]>());
        await tree.ChangeAsync(100);
        for (var day = 0; day < backups; day++)
        {
            await tree.ChangeAsync(40);
            await SaveAsync(lab, (Way)(day % 3), TimeSpan.FromDays(day));
            expected.Add(await ChangingTree.PackAsync(data));
        }

        await RunResticAsync("check", "--read-data");
        // Each backup must outlive those from which it has taken files.
        foreach (var (name, tar) in _names.Zip(expected))
        {
            var id = File.ReadLines(Path.Combine(_place.FullName, name)).First();
            var restored = await RunResticAsync("dump", id, "volume.tar");
            Assert.True(tar.AsSpan().SequenceEqual(restored), $"{name} differs");
            await RunResticAsync("forget", "--prune", "--max-unused", "0", id);
        }
    }

    private static async Task<EngineLab> OpenAsync(bool isPooled)
    {
        var lab = await (isPooled ? PoolLab.OpenAsync() : EngineLab.OpenAsync());
        if (isPooled)
            lab.Engine.Volumes.CreatePooled("data");
        else
            lab.Engine.Volumes.Create("data", new Dictionary<string, string>());
        return lab;
    }

    /// <returns>The names of the files that the node has copied.</returns>
    private async Task<List<string>> SaveAsync(EngineLab lab, Way way, TimeSpan age)
    {
        var name = new BackupNames("volume-data-") { Incremental = true }
            .Of("1a2b3c4d", DateTimeOffset.UnixEpoch + age + TimeSpan.FromSeconds(_names.Count));
        using var place = new DirectoryPlace(_place.FullName);
        var plan = new BackupPlan { Place = _place.FullName };
        var backup = new IncrementalBackup(place, plan, new BackupSecrets(Password, "", ""), name);
        await using var writer = await backup.PrepareAsync(_names, Stop);
        if (_afterReadingAhead is not null)
            await ReadAheadAsync(lab.Engine.Volumes.PathOf("data"), writer!);
        _afterReadingAhead?.Invoke();
        var (known, messages) = (await AskKnownAsync(writer!), new List<VolumeData>());
        List<string> copied;
        await using (var pieces = new MarkedPieces(data => Task.Run(() => messages.Add(data), Stop)))
            copied = await ReadAsync(lab, way, known, pieces.Output);
        await backup.PutAsync(writer!, messages.ToAsyncEnumerable(), Stop);
        _sentBytes = messages.Sum(message => message.CalculateSize());
        _names.Add(name);
        return copied;
    }

    private static async Task<List<string>> ReadAsync(EngineLab lab, Way way, KnownFiles known, MarkedOutput output)
    {
        if (way == Way.InPlace)
        {
            await new VolumeSnapshot(lab.Engine, "data").WriteAsync("", known, output, Stop);
            return [];
        }
        CopyOrder[] orders = [new CopyOrder("data", "", "copy") { Known = known }];
        await new LocalCopies(lab.Engine, orders) { IsBrief = true }.MakeAsync(Stop);
        List<string> copied = lab.Engine.Volumes.IsPooled("data") ? [] :
        [
            .. Directory.GetFiles(lab.Engine.Volumes.ArrivalPath("copy"), "*", SearchOption.AllDirectories)
                .Select(file => Path.GetFileName(file)),
        ];
        await lab.Engine.Volumes.PackArrivalAsync("copy", output, Stop);
        lab.Engine.Volumes.Decline("copy", "copy");
        return copied;
    }

    private async Task<byte[]> RunResticAsync(params string[] arguments)
    {
        var settings = new ResticSettings(
            new BackupPlan { Place = _place.FullName }, new BackupSecrets(Password, "", ""),
            "restic/volume-data-1a2b3c4d");
        using var restic = new ResticProcess(settings, arguments, Stop);
        using var output = new MemoryStream();
        await restic.Output.CopyToAsync(output, Stop);
        await restic.AwaitSuccessAsync();
        return output.ToArray();
    }
}
