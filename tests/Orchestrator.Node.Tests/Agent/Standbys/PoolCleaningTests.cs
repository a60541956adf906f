using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Standbys;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>Deletes snapshots in a real pool. The clock of the machine is decades behind that of the cluster.</summary>
[AfterGate]
public sealed class PoolCleaningTests : IAsyncLifetime
{
    private const string Name = "data", Other = "other";
    private const long HourMs = 3_600_000, NowMs = 500_000 * HourMs, KeepMs = 24 * HourMs;

    private readonly ManualTime _time = new();
    private EngineLab? _lab;
    private StandbyParts _parts = null!;
    private PoolCleaning _cleaning = null!;

    private VolumeStore Volumes => _parts.Volumes;

    private static StandbyOrder Order => new() { KeepMs = KeepMs, Volumes = { new OrderedVolume { Name = Name } } };

    private static StandbyOrders Owned => new() { Owned = { Order } };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _lab = await PoolLab.OpenAsync();
        _parts = new StandbyParts(_lab.Engine, _time, NullLogger.Instance)
        {
            Identity = () => null!, Now = () => default, Pull = (_, _) => Task.CompletedTask,
        };
        _cleaning = new PoolCleaning(_parts);
        Volumes.Clock.Set(NowMs);
        Volumes.CreatePooled(Name);
    }

    public ValueTask DisposeAsync() => _lab?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Theory]
    [InlineData(0)]
    [InlineData(5 * HourMs)]
    public void Thinning_keeps_one_snapshot_for_each_step_also_after_the_clock_has_stepped_back(long stepMs)
    {
        string[] all = [Aged(30 * HourMs), Aged(29 * HourMs), Aged(2 * HourMs), Aged(2 * HourMs - 1000), Aged(0)];
        Volumes.Clock.Set(NowMs - stepMs);

        _cleaning.Thin(Owned, []);

        Assert.Equal([all[1], all[3], all[4]], Volumes.History(Name));
    }

    [Fact]
    public void Age_deletes_neither_unsent_data_nor_the_good_copy_nor_a_snapshot_in_use_nor_the_newest()
    {
        var (unsent, good, used) = (Aged(99 * HourMs, PoolSnapshot.Unsent), Aged(98 * HourMs), Aged(97 * HourMs));
        Aged(96 * HourMs);
        Aged(95 * HourMs, PoolSnapshot.Replaced);
        var (newest, replaced) = (Aged(94 * HourMs), Aged(HourMs, PoolSnapshot.Replaced));
        Volumes.RecordCopy(Name, good);
        using var pin = Volumes.Snapshots.Pin(used);

        _cleaning.Thin(new StandbyOrders { Followed = { Order } }, []);

        Assert.Equal([unsent, good, used, newest, replaced], Volumes.History(Name));
    }

    [Fact]
    public async Task A_snapshot_from_before_an_update_outlasts_its_age_and_goes_last_for_room()
    {
        string[] all = [Rewrite(10), Rewrite(120), Rewrite(10)];
        var orders = new StandbyOrders(Owned) { Kept = { new UpdateSnapshot { Volume = Name, Name = all[0] } } };
        FillUntil(Volumes.Pool.ReserveBytes * 3 / 2);

        await MakeRoomAsync(orders, 0, rounds: 3);
        Volumes.Clock.Set(NowMs + 3 * KeepMs);
        _cleaning.Thin(orders, []);

        Assert.Equal([all[0], all[2]], Volumes.History(Name));
    }

    [Fact]
    public void Without_orders_only_the_rests_of_transfers_are_deleted()
    {
        string[] all = [Aged(99 * HourMs), Aged(98 * HourMs), Aged(97 * HourMs)];
        File.WriteAllBytes(Volumes.Snapshots.PathOf(Name, all[2]) + ".partial", []);

        _cleaning.Thin(new StandbyOrders(), []);
        _cleaning.MakeRoom(new StandbyOrders(), [], 0);

        Assert.Equal(all[..2], Volumes.History(Name));
        Assert.Equal(2, Directory.GetFileSystemEntries(Volumes.Snapshots.DirectoryOf(Name)).Length);
    }

    [Fact]
    public void Spare_snapshots_go_when_they_were_spare_for_their_whole_time()
    {
        var (unsent, good) = (Aged(2000, PoolSnapshot.Unsent), Aged(1000));
        var spare = new StandbyOrders { Spare = { [Name] = HourMs } };
        Volumes.RecordCopy(Name, good);

        foreach (var orders in (StandbyOrders[])[spare, new StandbyOrders(), spare, spare])
        {
            _cleaning.Thin(orders, []);
            Assert.Equal([unsent, good], Volumes.History(Name));
            _time.Advance(TimeSpan.FromMinutes(40));
        }
        _cleaning.Thin(spare, []);

        Assert.Equal([unsent], Volumes.History(Name));
        Assert.Null(Volumes.Copies.Find(Name));
    }

    [Fact]
    public async Task A_tight_pool_loses_its_oldest_snapshots_and_no_more_than_needed()
    {
        string[] all = [Rewrite(10, PoolSnapshot.Unsent), Rewrite(120), Rewrite(10), Rewrite(10)];
        FillUntil(Volumes.Pool.ReserveBytes * 3 / 2);

        await MakeRoomAsync(Owned, 0, rounds: 3);

        Assert.Equal([all[0], all[2], all[3]], Volumes.History(Name));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lack_of_room_deletes_a_spare_copy_only_if_the_cluster_has_the_volume(bool isUnknown)
    {
        var good = Rewrite(1);
        Volumes.RecordCopy(Name, good);
        FillUntil(Volumes.Pool.ReserveBytes / 2);
        var orders = new StandbyOrders { Spare = { [Name] = KeepMs }, Unknown = { isUnknown ? Name : Other } };

        await MakeRoomAsync(orders, 0, rounds: 1);

        Assert.Equal(isUnknown ? [good] : [], Volumes.History(Name));
    }

    [Fact]
    public async Task A_node_without_a_leader_keeps_a_spare_copy_despite_its_age_and_a_full_pool()
    {
        var (good, isLed) = (Rewrite(1), false);
        var orders = new StandbyOrders { Spare = { [Name] = HourMs } };
        _cleaning = new PoolCleaning(_parts with { IsLed = () => isLed });
        Volumes.RecordCopy(Name, good);
        FillUntil(Volumes.Pool.ReserveBytes / 2);

        _cleaning.Thin(orders, []);
        _time.Advance(TimeSpan.FromHours(2));
        _cleaning.Thin(orders, []);
        await MakeRoomAsync(orders, 0, rounds: 1);

        Assert.Equal([good], Volumes.History(Name));
        isLed = true;
        _cleaning.Thin(orders, []);
        Assert.Empty(Volumes.History(Name));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(1, 0)]
    public async Task Only_a_nearly_full_pool_gives_up_the_base_of_the_next_copy(int halvesOfReserve, int left)
    {
        Rewrite(1);
        await using var group = new OwnedGroup(_parts, Order);
        FillUntil(Volumes.Pool.ReserveBytes * halvesOfReserve / 2);

        _cleaning.MakeRoom(Owned, [group], 0);

        Assert.Equal(left, Volumes.History(Name).Length);
    }

    [Theory]
    [InlineData(150, true)]
    [InlineData(270, false)]
    public async Task A_copy_displaces_history_only_if_it_fits_then(int mebibytes, bool fits)
    {
        string[] all = [Rewrite(100), Rewrite(70)];
        using var owner = new PoolDisk();
        owner.Volumes.CreatePooled(Other);
        owner.Volumes.WriteRandom(Other, "large", mebibytes);
        var (snapshot, pieces) = await owner.Volumes.SendAsync(Other, null);
        var (room, rest) = (new CopyRoom(Volumes), new Queue<byte[]>(pieces));
        Volumes.WriteRandom(Name, "more", 30);

        await Assert.ThrowsAsync<PoolFullException>(() => Volumes.Snapshots.ReceiveAsync(
            Other, snapshot, PoolLab.ReadAsync(rest, () => _cleaning.MakeRoom(Owned, [], 0)), Stop));
        await room.MeasureAsync(pieces.SkipLast(rest.Count).Sum(piece => piece.Length), PoolLab.ReadAsync(rest));
        await MakeRoomAsync(Owned, room.WantedBytes, rounds: 1);

        Assert.Equal(fits ? all[1..] : all, Volumes.History(Name));
        if (fits)
            await Volumes.Snapshots.ReceiveAsync(Other, snapshot, PoolLab.ReadAsync(pieces), Stop);
    }

    private string Aged(long ageMs, string kind = "")
    {
        var snapshot = PoolSnapshot.NewName(NowMs - ageMs, kind);
        Volumes.Snapshots.Take(Name, Volumes.PathOf(Name), snapshot);
        return snapshot;
    }

    private string Rewrite(int mebibytes, string kind = "")
    {
        Volumes.WriteRandom(Name, "file", mebibytes);
        return Volumes.Snap(Name, kind);
    }

    private void FillUntil(long freeBytes) =>
        Volumes.WriteRandom(Name, "filler", (int)((Volumes.Pool.FreeBytes - freeBytes) / PoolLab.Mebibyte));

    private async Task MakeRoomAsync(StandbyOrders orders, long wantedBytes, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            _cleaning.MakeRoom(orders, [], wantedBytes);
            await Volumes.Pool.AwaitFreedAsync(Wait.Limit, Stop);
        }
    }
}
