using Orchestrator.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>Tests how snapshots are listed and removed, and how volumes go back to them.</summary>
[AfterGate]
public sealed class VolumeHistoryTests
{
    [Fact]
    public async Task The_list_joins_the_nodes_and_hides_the_snapshots_of_an_earlier_volume()
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "a", 2, 3);
        await KeepAsync(cluster, "b", -3_600_000, 1, 2);

        var history = await cluster.Api.ListVolumeSnapshotsAsync(
            new VolumeHistoryRequest { Name = "shop/data" }, cancellationToken: Stop);

        Assert.Equal(
            ["s1 b", "s2 a,b", "s3 a"], history.Snapshots.Select(s => $"{s.Name} {string.Join(',', s.Hostnames)}"));
    }

    [Fact]
    public async Task A_removal_concerns_one_snapshot_on_the_nodes_that_have_it()
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "a", 1, 2);
        await KeepAsync(cluster, "b", 1, 2);
        await KeepAsync(cluster, "c", 2);
        async Task RemoveAsync(string snapshot) => await cluster.Api.RemoveVolumeSnapshotAsync(
            new VolumeHistoryRequest { Name = "shop/data", Snapshot = snapshot }, cancellationToken: Stop);

        // A node takes an empty name for all snapshots.
        Assert.Contains("has no snapshot ''", await RefusalAsync(() => RemoveAsync("")));
        await RemoveAsync("s1");

        var removal = new VolumeCall { Name = Data, Verb = VolumeVerb.VolumeRemoveSnapshot, Snapshot = "s1" };
        Assert.All(["a", "b"], node => Assert.Equal([removal], cluster[node].Got(VolumeVerb.VolumeRemoveSnapshot)));
        Assert.Empty(cluster["c"].Got(VolumeVerb.VolumeRemoveSnapshot));
    }

    [Fact]
    public async Task All_volumes_go_back_to_the_newest_common_snapshot_before_the_time()
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "a", 1, 2, 3, 5);
        cluster["a"].Snapshots[Log] = [.. cluster["a"].Snapshots[Log].Where(snapshot => snapshot.Name != "s3")];
        var epoch = cluster.Group.Record.Epoch;

        await RewindAsync(cluster, new RewindVolumeRequest { AtMs = cluster.Copy("a").CreatedMs + 4, Stop = true });

        Assert.Equal(
            [(Data, "s2", cluster.Copy("a").Arrival), (Log, "s2", cluster.Copy("a", Log).Arrival)],
            cluster["a"].Got(VolumeVerb.VolumeClone).Select(call => (call.Name, call.Snapshot, call.Arrival)));
        Assert.Equal(2, cluster["a"].Got(VolumeVerb.VolumeSettle).Length);
        await cluster.RunsOnAsync("a");
        await Wait.UntilAsync(() => cluster.Group.Record.Epoch > epoch);
    }

    [Theory]
    [InlineData(true, "the disk fails")]
    [InlineData(false, "add --stop")]
    public async Task A_failure_changes_no_volume_and_deletes_the_new_copies(bool stops, string reason)
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "a", 1);
        cluster["a"].Refuses = call => call is { Name: Log, Verb: VolumeVerb.VolumeMeasure };

        Assert.Contains(reason, await RefusalAsync(
            () => RewindAsync(cluster, new RewindVolumeRequest { Snapshot = "s1", Stop = stops })));

        Assert.All(cluster.Group.Copies, copy => Assert.Equal(("", ""), (copy.Arrival, copy.Held)));
        Assert.Equal(2, cluster["a"].Got(VolumeVerb.VolumeDecline).Length);
        await cluster.RunsOnAsync("a");
    }

    [Fact]
    public async Task A_snapshot_that_only_the_standby_has_is_sent_to_the_owner()
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "b", 1);

        await RewindAsync(cluster, new RewindVolumeRequest { Snapshot = "s1", Stop = true });

        Assert.Equal([Data, Log], cluster["b"].Got(VolumeVerb.VolumeRead).Select(call => call.Name));
        Assert.Equal(
            cluster.Group.Copies.Select(copy => copy.Arrival),
            cluster["a"].Got(VolumeVerb.VolumeWrite).Select(call => call.Arrival));
    }

    [Fact]
    public async Task A_restore_to_another_volume_leaves_the_service_alone()
    {
        await using var cluster = await StartAsync();
        await KeepAsync(cluster, "a", 1);
        await KeepAsync(cluster, "b", 1);
        var before = cluster.Copy("a");

        await RewindAsync(cluster, new RewindVolumeRequest { Snapshot = "s1", To = "test_data" });

        Assert.Equal(["b"], cluster.Holders("test_data"));
        Assert.Equal(before, cluster.Copy("a"));
    }

    [Fact]
    public async Task A_request_without_a_fitting_snapshot_is_refused_with_the_reason()
    {
        await using var cluster = await StartAsync();
        Task<string> RefuseAsync(RewindVolumeRequest request) => RefusalAsync(() => RewindAsync(cluster, request));
        Assert.Contains("has no snapshots", await RefuseAsync(new RewindVolumeRequest { AtMs = long.MaxValue }));

        await KeepAsync(cluster, "a", 1);
        Assert.Contains("the oldest is from", await RefuseAsync(new RewindVolumeRequest { AtMs = long.MinValue }));
        Assert.Contains("no snapshot 's7'", await RefuseAsync(new RewindVolumeRequest { Snapshot = "s7" }));
        foreach (var to in (string[])["shop/data", "/srv/data", ".hidden"])
            Assert.StartsWith("--to: got", await RefuseAsync(new RewindVolumeRequest { Snapshot = "s1", To = to }));

        await KeepAsync(cluster, "a", 1, 3_600_000);
        Assert.Contains("a clock that was ahead", await RefuseAsync(new RewindVolumeRequest { AtMs = long.MaxValue }));
        Assert.Empty(cluster["a"].Got(VolumeVerb.VolumeClone));
    }

    // The times count from the creation of the volumes.
    private static Task KeepAsync(StandbyCluster cluster, string node, params long[] times)
    {
        foreach (var name in (string[])[Data, Log])
            cluster[node].Snapshots[name] =
                [.. times.Select(ms => new KeptSnapshot { Name = $"s{ms}", AtMs = cluster.Copy("a").CreatedMs + ms })];
        return cluster.ReportAsync(node, _ => { });
    }

    private static Task<string> RewindAsync(StandbyCluster cluster, RewindVolumeRequest request) => LastStepAsync(
        cluster.Api.RewindVolume(new RewindVolumeRequest(request) { Name = Data }, cancellationToken: Stop));
}
