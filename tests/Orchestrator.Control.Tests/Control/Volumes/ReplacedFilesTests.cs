using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>Tests how replaced files are listed, removed and brought back.</summary>
[AfterGate]
public sealed class ReplacedFilesTests
{
    [Fact]
    public async Task The_list_has_the_files_of_all_nodes_and_a_removal_names_only_one_set()
    {
        await using var cluster = await StartAsync();
        await cluster.ReportReplacedAsync("b", Files("new", Data, 2), Files("bad id", Data, 3), Files("log", Log, 4));
        await cluster.ReportReplacedAsync("c", Files("old", Data, 1));
        async Task RemoveAsync(string id, string volume = "") => await cluster.Api.RemoveReplacedFilesAsync(
            new RemoveReplacedFilesRequest { Id = id, Volume = volume }, cancellationToken: Stop);

        Assert.Equal([("old", "c"), ("new", "b")], (await ListAsync(cluster)).Select(f => (f.Id, f.Hostname)));
        // A node takes a removal without an id for that of the volume itself.
        Assert.Contains("no connected node has", await RefusalAsync(() => RemoveAsync("")));
        Assert.Contains($"and not of {Log}", await RefusalAsync(() => RemoveAsync("new", Log)));
        await RemoveAsync("new");

        Assert.Equal("new", Assert.Single(cluster["b"].Got(VolumeVerb.VolumeRemove)).ReplacedId);
        Assert.Empty(cluster["c"].Calls);
    }

    [Fact]
    public async Task The_leader_takes_back_its_leave_to_delete_when_the_volume_is_lost()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        Task OrderedAsync(int count) => Wait.UntilAsync(async () =>
        {
            await cluster.ReportReplacedAsync("c", Files("old", Data, 1));
            return cluster["c"].Orders?.Deletable.Count == count;
        });
        await OrderedAsync(1);

        await cluster.LoseOwnerAsync();

        await OrderedAsync(0);
        Assert.True(Assert.Single(await ListAsync(cluster)).MayBeLast);
    }

    [Fact]
    public async Task Volumes_that_were_replaced_together_come_back_together_and_their_source_stays()
    {
        await using var cluster = await StartAsync();
        await cluster.ReportReplacedAsync(
            "c", Files("data", Data, 60_000), Files("earlier", Log, 1), Files("log", Log, 60_500));

        await RecoverAsync(cluster, new RecoverVolumeRequest { Name = Data, Id = "data", Stop = true });

        Assert.Equal(["data", "log"], cluster["c"].Calls.Select(call => call.ReplacedId));
        Assert.Equal(2, cluster["c"].Got(VolumeVerb.VolumeRead).Length);
        Assert.Equal(
            cluster.Group.Copies.Select(copy => copy.Arrival),
            cluster["a"].Got(VolumeVerb.VolumeSettle).Select(call => call.Arrival).OrderBy(
                arrival => arrival != cluster.Copy("a").Arrival));
        await cluster.RunsOnAsync("a");
    }

    [Fact]
    public async Task The_files_of_a_lost_volume_come_back_on_another_node_and_the_service_follows()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportReplacedAsync("c", Files("data", Data, 1), Files("log", Log, 1));
        await cluster.LoseOwnerAsync();
        var request = new RecoverVolumeRequest { Name = Data, Id = "data" };
        Assert.Contains("--node NODE restores it elsewhere", await RefusalAsync(() => RecoverAsync(cluster, request)));

        await RecoverAsync(cluster, new RecoverVolumeRequest(request) { Node = "c" });

        await cluster.RunsOnAsync("c");
    }

    [Fact]
    public async Task Files_go_into_another_volume_only_on_request_and_that_is_made_beside_them()
    {
        await using var cluster = await StartAsync();
        await cluster.ReportReplacedAsync("c", Files("data", Data, 1), Files("log", Log, 1));
        var request = new RecoverVolumeRequest { Name = Log, Id = "data", Stop = true };
        Assert.Contains("are those of volume shop_data", await RefusalAsync(() => RecoverAsync(cluster, request)));

        await RecoverAsync(cluster, new RecoverVolumeRequest { Name = Data, Id = "data", To = "test/data" });

        Assert.Equal(["c"], cluster.Holders("test_data"));
        Assert.Empty(cluster["a"].Calls);
    }

    [Fact]
    public async Task Volumes_of_one_service_come_back_together_without_a_standby_too()
    {
        await using var cluster = await StartAloneAsync();
        await cluster.JoinAsync("a");
        var shop = Specs.Stack("shop", Specs.Service("db").Mount("data").Mount("log"));
        await cluster.DoAsync(Specs.Put(shop.WithItsVolumes()));
        await cluster.RunsOnAsync("a");
        await cluster.ReportReplacedAsync("a", Files("data", Data, 1), Files("log", Log, 2));

        var step = await RecoverAsync(cluster, new RecoverVolumeRequest { Name = Data, Id = "data", Stop = true });

        Assert.EndsWith($"and so has {Log}", step);
    }

    [Fact]
    public async Task The_files_of_a_path_come_back_too()
    {
        await using var cluster = await StartAsync();
        await cluster.ReportReplacedAsync("c", Files("path", "/srv/files", 1));

        await RecoverAsync(cluster, new RecoverVolumeRequest { Name = "/srv/files", Id = "path" });

        Assert.Equal("/srv/files", Assert.Single(cluster["c"].Got(VolumeVerb.VolumeWrite)).Name);
        Assert.Equal(["c"], cluster.Holders("/srv/files"));
    }

    private static ReplacedFiles Files(string id, string volume, long atMs) =>
        new ReplacedFiles { Id = id, Volume = volume, ReplacedMs = atMs, Reason = "a move" };

    private static async Task<IEnumerable<ReplacedFiles>> ListAsync(StandbyCluster cluster) =>
        (await cluster.Api.ListReplacedFilesAsync(
            new ListReplacedFilesRequest { Volume = "shop/data" }, cancellationToken: Stop)).Files;

    private static Task<string> RecoverAsync(StandbyCluster cluster, RecoverVolumeRequest request) =>
        LastStepAsync(cluster.Api.RecoverVolume(request, cancellationToken: Stop));
}
