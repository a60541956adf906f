using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class StandbyPlanTests
{
    private const long NowMs = 1_000_000;

    private readonly FakeCluster _cluster = new();
    private readonly Dictionary<string, StandbyReport> _reports = [];
    private Silence _silence = new(WasHeard: true, 0);
    private long _clusterMs = NowMs;

    public StandbyPlanTests()
    {
        foreach (var name in (string[])["a", "b", "c"])
        {
            _cluster.AddNode(name);
            var description = Specs.Node(4, 8192).With(d => d.KeepsStandbys = true);
            _cluster.Do(new Operation { PutNode = new() { Id = name, Hostname = name, Description = description } });
        }
    }

    private StandbyGroup Group => Assert.Single(StandbyGroups.Of(_cluster.State));

    private StandbyFacts Facts => new(_reports, _clusterMs, _ => _silence);

    [Theory]
    [InlineData(60_000, 29_000, "b")]
    [InlineData(60_000, 31_000, "a")]
    [InlineData(20_000, 9_000, "b")]
    [InlineData(0, 1, "a")]
    public void A_failover_is_automatic_only_if_the_lag_and_the_lease_fit(long maxLossMs, long lagMs, string owner)
    {
        Start(Database(maxLossMs));
        Report(lagMs);
        _cluster.PowerOff("a");
        Pass(5000);
        Assert.Equal("a", Group.OwnerId);

        _cluster.Skip(40_000);
        Pass(40_000);

        Assert.Equal(owner, Group.OwnerId);
        Assert.Equal(owner == "b" ? "b" : "", Assert.Single(_cluster.Live("db")).NodeId);
    }

    [Theory]
    [InlineData(false, "a")]
    [InlineData(true, "b")]
    public void A_standby_that_was_shut_down_waits_for_an_owner_that_the_leader_never_heard(bool heard, string owner)
    {
        Start(Database(600_000));
        Report(2000, copy => copy.IsBeforeShutdown = true);
        _silence = new Silence(heard, 0);
        _cluster.PowerOff("a");

        _cluster.Skip(60_000);
        Pass(60_000);

        Assert.Equal(owner, Group.OwnerId);
    }

    [Fact]
    public void No_failover_is_advised_until_a_node_shows_a_copy()
    {
        Start(Database(0));
        Report(100, copy => copy.Epoch = 0);
        _cluster.PowerOff("a");
        _cluster.Skip(60_000);
        Pass(60_000);
        Assert.Null(Group.Standby);
        Assert.Contains("restore a backup", Assert.Single(StandbyHealth.Findings(_cluster.State, Facts)).Remedy);

        foreach (var copy in _reports["b"].Volumes)
            copy.Epoch = Group.Record.Epoch;
        Pass(0);

        Assert.Equal("b", Group.Record.NodeId);
    }

    [Fact]
    public void An_election_after_the_loss_of_the_owner_does_not_prevent_the_failover()
    {
        Start(Database(20_000));
        Report(2000);
        _cluster.PowerOff("a");
        Pass(10_000);

        _silence = new(WasHeard: false, 0);
        _cluster.Skip(40_000);
        Pass(40_000);

        Assert.Equal(("b", "c"), (Group.OwnerId, Group.Record.NodeId));
    }

    [Fact]
    public void A_drain_stops_the_replica_only_for_the_last_copy()
    {
        Start(Database(0));
        _cluster.Drain("a");
        Pass(0);
        Assert.Equal(1, _cluster.Running("shop/db"));

        Report(100);
        Assert.Equal((0, "a"), (_cluster.Running("shop/db"), Group.OwnerId));

        Report(100, copy => copy.Handover = Group.Handover);
        Assert.Equal((1, "b"), (_cluster.Running("shop/db"), Group.OwnerId));
    }

    [Fact]
    public void A_handover_waits_until_the_standby_has_the_older_snapshots()
    {
        Start(Database(0));
        _cluster.Drain("a");

        Report(100, copy => copy.LacksHistory = true);
        Assert.Equal(1, _cluster.Running("shop/db"));
        Report(100);

        Assert.Equal(0, _cluster.Running("shop/db"));
    }

    [Fact]
    public void The_replica_runs_on_its_drained_node_again_after_a_failed_handover()
    {
        Start(Database(0));
        _cluster.Drain("a");
        Report(100);

        Report(100, copy => copy.Problem = "the pool is too full");
        Report(100);

        Assert.Equal((1, "a"), (_cluster.Running("shop/db"), Group.OwnerId));
    }

    [Fact]
    public void A_copy_counts_only_with_all_volumes_at_one_moment_of_their_epoch()
    {
        Start(Database(0));
        Report(100, copy => copy.Snapshot = copy.Name);
        Assert.Null(Facts.CopyOn("b", Group));

        Report(100, copy => copy.Epoch--);
        Assert.Contains("no complete copy", Assert.Single(StandbyHealth.Findings(_cluster.State, Facts)).Problem);

        Report(100);
        Assert.Empty(StandbyHealth.Findings(_cluster.State, Facts));
    }

    [Fact]
    public void A_stuck_standby_is_replaced_and_keeps_its_copy_until_the_next_has_one()
    {
        StandbyOrders Orders() => new NodeOrders(_cluster.State, [Group], Facts).For("b");
        Start(Database(0));

        Report(100, copy => copy.IsStuck = true);
        Assert.Equal("c", Group.Record.NodeId);
        Assert.Empty(Orders().Spare);

        Report(100);
        Assert.Equal(2, Orders().Spare.Count);
    }

    [Fact]
    public void All_replicas_share_the_volume_and_the_standby_obeys_their_constraints()
    {
        Start(Database(0).With(db => db.Replicas = 3).With(db => db.Constraints.Add("node.hostname!=b")));

        Assert.Equal(["a", "a", "a"], _cluster.Live("db").Select(replica => replica.NodeId));
        Assert.Equal("c", Group.Record.NodeId);
    }

    [Fact]
    public void A_plan_names_the_machine_without_btrfs()
    {
        var stack = Specs.Stack("shop", Database(0)).WithItsVolumes();
        var description = Specs.Node(4, 8192).With(d => d.StandbyObstacle = "its kernel has no btrfs");
        _cluster.Do(new Operation { PutNode = new() { Id = "a", Hostname = "a", Description = description } });
        const string reason = "a cannot keep volumes with a standby: its kernel has no btrfs";
        Assert.Equal([reason], StandbyRules.Warnings(stack, _cluster.State));

        _cluster.Apply(Specs.Service("db").Mount("data"));

        Assert.EndsWith(reason, Assert.Single(StackValidation.Validate(stack, _cluster.State)));
    }

    private static ServiceSpec Database(long maxLossMs) => Specs.Service("db").Mount("data").Mount("log")
        .With(db => db.Container.Mounts.ToList().ForEach(mount => mount.Standby = new() { MaxLossMs = maxLossMs }));

    private void Start(ServiceSpec service)
    {
        _cluster.Apply(service);
        Pass(0);
    }

    private void Report(long lagMs, Action<PooledVolume>? change = null)
    {
        var copies = Group.Volumes.Select(volume => new PooledVolume
        {
            Name = volume.Name, Epoch = Group.Record.Epoch, Snapshot = "s", FreshMs = NowMs - lagMs, HasImages = true,
        }).ToList();
        copies.ForEach(copy => change?.Invoke(copy));
        _reports[Group.Record.NodeId] = new() { Volumes = { copies } };
        Pass(0);
    }

    private void Pass(long milliseconds)
    {
        (_clusterMs, _silence) = (_clusterMs + milliseconds, _silence with { Ms = _silence.Ms + milliseconds });
        for (var round = 0; round < 5; round++)
        {
            _cluster.Settle();
            _cluster.Do(new StandbyPlan([Group], Facts).Next(_cluster.State));
        }
    }
}
