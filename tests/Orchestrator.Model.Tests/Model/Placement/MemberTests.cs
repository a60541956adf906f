using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;
using Orchestrator.Tests.Compose;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class MemberTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a", "b", "c");

    [Theory]
    [InlineData("etcd1", "command: etcd --peers etcd2:2380", "etcd2", "command: etcd --peers etcd1:2380", true)]
    [InlineData("east", "environment: {P: 'gcomm://east,west'}", "west", "environment: {P: 'gcomm://east,west'}", true)]
    [InlineData("redis1", "init: true", "redis2", "command: redis-server --replicaof redis1 6379", true)]
    [InlineData("pg-primary", "init: true", "pg-replica", "environment: {PRIMARY: pg-primary.shop}", true)]
    [InlineData("shop1", "environment: {TENANT: shop1}", "shop2", "environment: {TENANT: shop2}", false)]
    [InlineData("db1", "environment: {OTHER: db12}", "db2", "init: true", false)]
    [InlineData("web", "init: true", "worker", "environment: {SITE: 'http://web'}", false)]
    [InlineData("web", "command: sh -c 'serve --queue worker'", "worker", "command: sh -c 'work --site web'", false)]
    public void Members_have_one_program_and_know_each_other(
        string one, string keys, string other, string otherKeys, bool areMembers)
    {
        var file = $$"""
            services:
              {{one}}: { image: app, volumes: [one:/data], {{keys}} }
              {{other}}: { image: app, volumes: [other:/data], {{otherKeys}} }
            volumes: { one: , other: }
            """;

        Assert.Equal(areMembers, Members.In(ComposeFiles.Of(("compose.yaml", file)).Load().Spec!.Services).Count > 0);
    }

    [Fact]
    public void Services_with_common_files_or_without_files_are_no_members()
    {
        Assert.Empty(Members.In(Etcd().Select(spec => spec.With(each => each.Container.Mounts[0].Source = "common"))));
        Assert.Empty(Members.In(Etcd().Select(spec => spec.With(each => each.Container.Mounts.Clear()))));
    }

    [Fact]
    public void Members_prefer_different_nodes_to_free_memory()
    {
        _shop.Do(_shop.Put("other", Specs.Service("web", 2).Reserve(0, 256)));

        _shop.Apply(Etcd());

        Assert.Equal(3, Etcd().Select(spec => NodeOf(spec.Name)).Distinct().Count());
        Assert.Empty(_shop.Reminders);
    }

    [Fact]
    public void Members_may_share_a_node_and_that_stays_visible()
    {
        _shop.Cluster.Drain("c");
        _shop.Apply(Etcd());
        _shop.Cluster.Drain("c", Availability.Active);

        Assert.Equal(3, Etcd().Sum(spec => _shop.Cluster.Running($"shop/{spec.Name}")));
        Assert.Equal("members-on-one-node", Assert.Single(_shop.Reminders).Subject);
    }

    [Theory, InlineData("next", "next next next"), InlineData("bad", "bad etcd etcd"), InlineData("", "etcd etcd etcd")]
    public void An_update_or_a_restart_stops_one_member_at_a_time(string image, string result)
    {
        _shop.Apply(Etcd());
        var (before, serving) = (Serving(_shop.Cluster.State), WatchServing());
        var restarts = Etcd().Select(spec => new Operation
        {
            SteerRollout = new SteerRollout { ServiceId = $"shop/{spec.Name}", Verb = RolloutVerb.RolloutRestart },
        });

        _shop.Do(image.Length > 0 ? [_shop.Put("shop", Etcd(image))] : [.. restarts]);
        _shop.Cluster.Settle(10_000);

        Assert.Equal(2, serving.Min());
        Assert.Equal(result, string.Join(' ', Etcd().Select(spec => NewestOf(spec.Name).Spec.Container.Image)));
        Assert.Equal(image == "bad" ? 2 : 0, Serving(_shop.Cluster.State).Intersect(before).Count());
    }

    [Fact]
    public void Members_that_write_parallelism_0_are_updated_together()
    {
        _shop.Apply(Etcd());
        var serving = WatchServing();

        _shop.Apply(Etcd("next").Select(spec => spec.With(each => each.Update = new() { Parallelism = 0 })));

        Assert.Equal(0, serving.Min());
    }

    [Fact]
    public void Members_that_are_not_ready_take_turns_too()
    {
        _shop.Apply(Etcd());
        _shop.Cluster.Settle(2000);
        foreach (var name in new[] { "etcd2", "etcd3" })
            _shop.Cluster.SetReady(_shop.Cluster.Live(name)[0], ready: false);
        var running = new List<int>();
        _shop.Cluster.Applied += state => running.Add(state.Replicas.Values.Count(replica => replica.IsHealthy()));

        _shop.Apply(Etcd("next"));
        _shop.Cluster.Settle(10_000);

        Assert.Equal((2, 3), (running.Min(), Serving(_shop.Cluster.State).Count));
    }

    [Fact]
    public void A_release_mends_members_that_are_all_down()
    {
        _shop.Apply(Etcd("bad"));

        _shop.Apply(Etcd());
        _shop.Cluster.Settle(10_000);

        Assert.Equal(3, Serving(_shop.Cluster.State).Count);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_drain_that_would_take_the_majority_waits(bool isStable)
    {
        var db = RiskyCluster.Db(new MountSpec { Source = "data" });
        _shop.Apply(isStable ? [new ServiceSpec(db) { Replicas = 3, StableIdentity = true }] : Etcd());
        _shop.Cluster.Settle(2000);
        _shop.Do(Drain("a"));

        var notes = _shop.DoAsScript(Drain("b"));

        Assert.Contains(notes, note => note.Problem.StartsWith("the drain waits", StringComparison.Ordinal));
        Assert.Equal(2, Serving(_shop.Cluster.State).Count);
        _shop.Cluster.Drain("a", Availability.Active);
        _shop.Cluster.Settle(10_000);
        Assert.DoesNotContain(_shop.Cluster.State.ReplicasOn("b").All.Values, replica => replica.IsLive());
    }

    private static List<string> Serving(ClusterState state) =>
    [
        .. state.Replicas.Values.Where(each => each.IsServing() && each.Desired == DesiredState.DesiredRunning)
            .Select(replica => replica.Id),
    ];

    private List<int> WatchServing()
    {
        var seen = new List<int>();
        _shop.Cluster.Applied += state => seen.Add(Serving(state).Count);
        return seen;
    }

    private Replica NewestOf(string service) => _shop.Cluster.State.ReplicasOf($"shop/{service}").Slot(1).Newest!;

    private static Operation Drain(string node) =>
        new Operation { UpdateNode = new UpdateNode { NodeId = node, Availability = Availability.Drain } };

    private static ServiceSpec[] Etcd(string image = "etcd") =>
    [
        .. Enumerable.Range(1, 3)
            .Select(number => RiskyCluster.Db(RiskyCluster.Volume($"d{number}"), $"etcd{number}", image))
            .Select(spec => spec.With(each => each.Container.Environment["PEERS"] = "etcd1,etcd2,etcd3")),
    ];

    private string NodeOf(string service) => _shop.Cluster.Live(service).Single().NodeId;
}
