using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

[AfterGate]
public sealed class VolumeFailoverTests
{
    [Fact]
    public async Task The_first_call_only_asks_and_the_second_promotes_the_newest_copy_of_all_volumes()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportCopyAsync("b", "older", freshMs: 1);
        await cluster.ReportCopyAsync("c", "newer", freshMs: 2);
        await cluster.LoseOwnerAsync();

        var plan = await FailOverAsync(cluster);
        Assert.Equal([Data, Log], plan.Volumes);
        Assert.Equal(("a", "c", "a"), (plan.From, plan.To, cluster.Group.OwnerId));

        await FailOverAsync(cluster, plan.Token);
        await cluster.RunsOnAsync("c");
        Assert.All([Data, Log], name => Assert.Equal("newer", cluster.Copy("a", name).PromotedSnapshot));
        Assert.Equal(2UL, cluster.Copy("c").Identity.Generation);
    }

    [Fact]
    public async Task Nothing_is_promoted_while_the_owner_is_up_or_may_write_or_no_copy_is_complete()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportCopyAsync("b");
        Assert.Contains("needs no failover, because a is up", await RefusalAsync(() => FailOverAsync(cluster)));

        await cluster.SetStatusAsync("a", NodeStatus.NodeDown);
        Assert.Contains("db.1 may still write to it on a", await RefusalAsync(() => FailOverAsync(cluster)));

        await cluster.LoseOwnerAsync();
        await cluster.ReportAsync("b", copy => (copy.Epoch, copy.Snapshot) = (cluster.Group.Record.Epoch, copy.Name));
        Assert.Contains("no connected node has a complete copy", await RefusalAsync(() => FailOverAsync(cluster)));
    }

    [Fact]
    public async Task The_consent_ends_if_the_owner_was_back_meanwhile()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportCopyAsync("b");
        await cluster.LoseOwnerAsync();
        var plan = await FailOverAsync(cluster);
        await cluster.SetStatusAsync("a", NodeStatus.NodeReady);
        await cluster.RunsOnAsync("a");
        await cluster.LoseOwnerAsync();

        Assert.Contains("changed meanwhile", await RefusalAsync(() => FailOverAsync(cluster, plan.Token)));
        Assert.Equal(["a"], cluster.Holders());
    }

    [Fact]
    public async Task An_owner_with_older_files_fails_over_although_it_is_up()
    {
        await using var cluster = await StartAsync();
        await cluster.RollBackAsync();

        await FailOverAsync(cluster, (await FailOverAsync(cluster)).Token);

        await cluster.RunsOnAsync("b");
        Assert.Empty(cluster["a"].Calls);
    }

    [Fact]
    public async Task A_failover_waits_for_a_replica_that_restored_servers_do_not_know()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.LoseOwnerAsync();
        var known = cluster.Group;
        var owner = new Node(known.Owner!) { Unclaimed = { new FoundReplica { Spec = known.Specs.First() } } };
        var volume = known.Volumes[0].Clone();
        volume.On("a")!.Standby = new VolumeStandby { Extenders = { "b" } };
        var state = new ClusterState { Nodes = known.State.Nodes.SetItem("a", owner) };
        var facts = new StandbyFacts(new Dictionary<string, StandbyReport>(), 0, _ => default);

        var refusal = Assert.Throws<RpcException>(
            () => VolumeFailover.FindCopy(known with { State = state, Volumes = [volume] }, facts));

        Assert.Contains("may still write to it on a", refusal.Status.Detail);
    }

    [Fact]
    public async Task A_failover_does_not_decide_between_rivals()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.ReportCopyAsync("b");
        await cluster.AddRivalAsync();
        await cluster.LoseOwnerAsync();

        Assert.Contains("`orc volume keep shop_data --node c`", await RefusalAsync(() => FailOverAsync(cluster)));
    }

    private static async Task<FailoverVolumeResponse> FailOverAsync(StandbyCluster cluster, string token = "") =>
        await cluster.Api.FailoverVolumeAsync(
            new FailoverVolumeRequest { Name = "shop/data", Token = token }, cancellationToken: Stop);
}
