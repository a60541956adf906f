using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>No removal of a volume or a node gives up the last good copy unasked.</summary>
[AfterGate]
public sealed class LastCopyTests
{
    [Fact]
    public async Task A_copy_in_doubt_is_removed_only_by_force_and_then_its_files_and_snapshots_stay()
    {
        await using var cluster = await StartAsync();
        await cluster.RollBackAsync();
        await RemoveStackAsync(cluster);

        Assert.Contains("older than the copy on b", await RefusalAsync(() => RemoveAsync(cluster, "a")));
        var list = await cluster.Api.ListVolumesAsync(new ListClusterVolumesRequest(), cancellationToken: Stop);
        Assert.All(list.Volumes, volume => Assert.Contains("orc volume failover", volume.Doubt));
        Assert.Empty(cluster["a"].Calls);

        await RemoveAsync(cluster, "a", force: true);
        Assert.True(Assert.Single(cluster["a"].Calls).KeepsFiles);
        Assert.Empty(cluster["b"].Calls);
    }

    [Fact]
    public async Task A_removed_volume_takes_its_snapshots_along_and_leaves_replaced_files()
    {
        await using var cluster = await StartAsync();
        await cluster.ReportCopyAsync("b");
        await cluster.ReportReplacedAsync(
            "c", new ReplacedFiles { Id = "own", Volume = Data, Identity = cluster.Copy("a").Identity },
            new ReplacedFiles { Id = "other", Volume = Data, Identity = new DataIdentity { Id = "other" } });
        Assert.Contains("in use by shop/db.1", await RefusalAsync(() => RemoveAsync(cluster, "a", force: true)));
        await RemoveStackAsync(cluster);

        await RemoveAsync(cluster, "a");

        Assert.True(Assert.Single(cluster["a"].Got(VolumeVerb.VolumeRemove)).KeepsFiles);
        Assert.Equal(
            new VolumeCall { Name = Data, Verb = VolumeVerb.VolumeRemoveSnapshot }, cluster["b"].Calls.Last());
        Assert.Empty(cluster["c"].Calls);
    }

    [Fact]
    public async Task Old_files_stay_while_the_volume_is_lost_and_are_only_set_aside_later()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportCopyAsync("b");
        await cluster.AddRivalAsync();
        await cluster.DoAsync(cluster.State.Volumes.Keys.Select(
            name => new Operation { KeepVolume = new KeepVolume { Name = name, NodeId = "a" } }));
        await cluster.RunsOnAsync("a");
        await cluster.LoseOwnerAsync();
        Assert.Contains("c may have the last good copy", await RefusalAsync(() => RemoveAsync(cluster, "c")));

        await cluster.SetStatusAsync("a", NodeStatus.NodeReady);
        await RemoveAsync(cluster, "c");

        Assert.True(Assert.Single(cluster["c"].Calls).KeepsFiles);
        Assert.Empty(cluster["b"].Calls);
    }

    [Fact]
    public async Task A_removal_without_a_node_keeps_the_files_if_the_old_ones_may_have_been_meant()
    {
        await using var cluster = await StartAsync();
        await cluster.AddRivalAsync();
        await cluster.DoAsync(cluster.State.Volumes.Keys.Select(
            name => new Operation { KeepVolume = new KeepVolume { Name = name, NodeId = "a" } }));
        await RemoveStackAsync(cluster);

        await RemoveAsync(cluster, "");

        Assert.True(Assert.Single(cluster["a"].Got(VolumeVerb.VolumeRemove)).KeepsFiles);
    }

    [Fact]
    public async Task The_standby_of_a_lost_owner_leaves_only_by_force()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        var membership = new Orchestrator.Model.Membership.MembershipClient(cluster.Servers.Channel(Role.Agent, "b"));
        async Task LeaveAsync(bool force) => await membership.LeaveClusterAsync(
            new LeaveClusterRequest { Force = force, CheckOnly = true }, cancellationToken: Stop);
        await LeaveAsync(force: false);
        await cluster.LoseOwnerAsync();

        Assert.EndsWith(
            "`orc volume failover shop_data`; the node also has data of shop_log",
            await RefusalAsync(() => LeaveAsync(force: false)));
        var replicas =
            await cluster.Api.ListReplicasAsync(new ListReplicasRequest { Node = "b" }, cancellationToken: Stop);
        Assert.Equal(2, replicas.LastCopies.Count);
        await LeaveAsync(force: true);
    }

    [Fact]
    public async Task The_standby_of_a_lost_owner_is_removed_only_by_force()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.JoinAsync("d", connects: false);
        await cluster.DoAsync(cluster.Group.Change(
            new ChangeStandby { Assign = new VolumeStandby { Policy = cluster.Group.Policy, NodeId = "d" } }));
        await cluster.LoseOwnerAsync();
        await cluster.SetStatusAsync("d", NodeStatus.NodeDown);
        async Task RemoveNodeAsync(bool force) =>
            await cluster.Api.RemoveNodeAsync(
                new RemoveNodeRequest { Node = "d", Force = force }, cancellationToken: Stop);

        Assert.Contains("`orc volume failover shop_data`", await RefusalAsync(() => RemoveNodeAsync(force: false)));
        await RemoveNodeAsync(force: true);
        Assert.DoesNotContain("d", cluster.State.Nodes.Keys);
    }

    [Fact]
    public async Task A_removal_asks_which_node_is_meant_if_a_new_one_has_the_name_of_a_lost_one()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.LoseOwnerAsync();
        await cluster.Api.RemoveNodeAsync(new RemoveNodeRequest { Node = "a", Force = true }, cancellationToken: Stop);
        var machine = new PutNode { Id = "new", Hostname = "a", Description = Tests.Model.Specs.Node(4, 4096) };
        await cluster.DoAsync(
            new Operation { PutNode = machine },
            new Operation { PutVolume = new PutVolume { Name = Data, NodeId = "new", Arrival = "restore" } });

        var refusal = await RefusalAsync(() => RemoveAsync(cluster, "a", force: true));

        Assert.Contains("is on 2 nodes that are called a; choose one with", refusal, StringComparison.Ordinal);
        Assert.Contains("--node new (the volume)", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_agent_announces_only_its_own_stop()
    {
        await using var cluster = await StartAsync();
        await cluster.JoinAsync("d", process: "present");
        var dispatcher = new Dispatcher.DispatcherClient(cluster.Servers.Channel(Role.Agent, "d"));
        async Task AnnounceAsync(string process, PlannedStop stop) => await dispatcher.AnnounceNodeStopAsync(
            new AnnounceNodeStopRequest { Process = process, Stop = stop }, cancellationToken: Stop);

        await AnnounceAsync("present", PlannedStop.StopAgent);
        await AnnounceAsync("former", PlannedStop.StopNone);
        Assert.Contains("unknown value", await RefusalAsync(() => AnnounceAsync("present", (PlannedStop)7)));

        var stopped = Assert.Single(cluster.State.Nodes.Values, node => node.PlannedStop != PlannedStop.StopNone);
        Assert.Equal(("d", PlannedStop.StopAgent), (stopped.Id, stopped.PlannedStop));
    }

    private static async Task RemoveStackAsync(StandbyCluster cluster)
    {
        await cluster.Api.RemoveStackAsync(new RemoveStackRequest { Name = "shop" }, cancellationToken: Stop);
        await Wait.UntilAsync(() => cluster.State.Services.IsEmpty);
    }

    private static async Task RemoveAsync(StandbyCluster cluster, string node, bool force = false) =>
        await cluster.Api.RemoveVolumeAsync(
            new RemoveClusterVolumeRequest { Name = Data, Node = node, Force = force }, cancellationToken: Stop);
}
