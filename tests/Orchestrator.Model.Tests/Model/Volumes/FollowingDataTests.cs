using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Risks;
using Xunit;
using ServiceCounts = Orchestrator.Model.Status.ServiceCounts;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>The services begin on the node a. Each node has 8 GiB, unless a test adds a larger one.</summary>
public sealed class FollowingDataTests
{
    private const long MiB = 1 << 20;

    private readonly RiskyCluster _shop = new RiskyCluster("a");

    public static TheoryData<string, string> Changes => new(
        from cause in new[] { "drain", "constraint", "reservation" }
        from data in new[] { "named", "anonymous", "path", "stable" }
        select (cause, data));

    private FakeCluster Cluster => _shop.Cluster;

    private string Nodes => string.Join(' ', Cluster.State.Replicas.Values.Where(each => each.IsServing())
        .OrderBy(each => (each.Service, each.Slot)).Select(each => $"{each.Service}@{each.NodeId}"));

    [Theory, MemberData(nameof(Changes))]
    public void The_service_runs_during_the_copy_and_then_follows_its_files(string cause, string data)
    {
        Begin(Db(data));
        var first = Cluster.Live("db").Single();
        _shop.Facts = new ChangeFacts { Room = (_, node) => new VolumeRoom(node == "a" ? 182 * MiB : 0) };
        var note = Assert.Single(_shop.Find(Change(cause, Db(data))), each => each.Kind == FindingKind.DataMoves);
        Assert.EndsWith("(182 MiB) from a to b, and stops shop/db only for the last changes", note.Problem);

        // The copy outlasts the time limit of a rollout.
        Cluster.CopySteps = 20;
        Cluster.Do(Change(cause, Db(data)));
        Steps(10);
        Cluster.Skip(3_600_000);
        Assert.True(Cluster.State.Replicas[first.Id] is { Desired: DesiredState.DesiredRunning });
        Assert.Equal(Outcome.Working, JudgeStart().Outcome);
        Cluster.Settle(10_000);

        Assert.Equal(("db@b", Outcome.Up), (Nodes, JudgeStart().Outcome));
        Assert.False(Cluster.State.Services["shop/db"].IsRollback());
        Assert.Equal("b", Cluster.State.Volumes.Values.Single().Of("shop/db", 1)!.NodeId);
    }

    [Theory, InlineData("drain"), InlineData("constraint"), InlineData("reservation")]
    public void A_full_disk_stops_the_change(string cause)
    {
        Begin(Db("named"));
        _shop.Facts = new ChangeFacts { Room = (_, node) => node == "a" ? new(182 * MiB) : new(FreeBytes: 9 * MiB) };

        var refusal = Assert.Single(_shop.Find(Change(cause, Db("named"))));

        Assert.Equal(FindingKind.NoRoomForData, refusal.Kind);
        Assert.EndsWith("it has 182 MiB, and b has only 9 MiB free", refusal.Problem);
    }

    [Fact]
    public void The_next_best_node_gets_the_files_that_the_best_one_cannot_take()
    {
        Begin(Db("named"));
        Cluster.AddNode("c", memoryMiB: 1024);
        Cluster.Drain("a", movesVolumes: true);
        var departure = Assert.Single(VolumeDepartures.Of(Cluster.State));

        var chosen = departure.Choose((_, node) => new(Problem: node == departure.Targets[0].Id ? "it is full" : ""));

        Assert.Equal(departure.Targets[1], chosen.To);
    }

    [Fact]
    public void A_drain_is_refused_if_the_services_fit_only_one_at_a_time()
    {
        _shop.Apply(Db("named").Reserve(0, 3072), Specs.Service("mq").Mount("queue").Reserve(0, 3072));
        Cluster.AddNode("b", memoryMiB: 4096);

        var kinds = _shop.Find(Change("drain", Db("named"))).Select(finding => finding.Kind);

        Assert.Equal([FindingKind.DataMoves, FindingKind.NoRoomForData], kinds);
    }

    [Fact]
    public void A_replica_without_data_leaves_the_room_of_one_that_moves()
    {
        _shop.Apply(Db("named").Reserve(0, 3072), Specs.Service("web").Reserve(0, 3072));
        Cluster.AddNode("b", memoryMiB: 4096);

        _shop.Do(Change("drain", Db("named")));

        Assert.Equal("db@b", Nodes);
    }

    [Fact]
    public void Services_with_common_files_move_together_and_a_reader_runs_until_then()
    {
        var (db, reader) = (Db("path"), Specs.Service("web").Bind("/srv/db/public", readOnly: true));
        Begin(db, reader, Specs.Service("tool").Bind("/srv/db/dumps").Mount("cache"));
        Cluster.CopySteps = 20;

        Cluster.Drain("a", movesVolumes: true);
        Steps(10);
        Assert.Equal("db@a tool@a web@a", Nodes);
        Assert.Equal(["/srv/db", "shop_cache"], VolumeDepartures.Of(Cluster.State).Single().Volumes.Order());
        Cluster.Settle(10_000);

        Assert.Equal("db@b tool@b web@b", Nodes);
    }

    [Fact]
    public void Members_stop_one_after_the_other()
    {
        Begin(Db("stable").With(db => db.Replicas = 3));
        var least = 3;
        Cluster.Applied += state => least = Math.Min(least, ServiceCounts.Serving(state, state.Services["shop/db"]));

        Assert.Empty(_shop.Do(Change("drain", Db("stable"))));

        Assert.Equal(("db@b db@b db@b", 2), (Nodes, least));
    }

    [Fact]
    public void A_service_runs_again_on_its_drained_node_after_a_failed_move()
    {
        Begin(Db("named"));
        var failure = new NoteMoveFailure { Name = "shop_data", NodeId = "a", Failure = "the disk fails" };
        Cluster.Do(Change("drain", Db("named")), new Operation { NoteMoveFailure = failure });

        Cluster.End(Cluster.Live("db").Single(), 1);
        Cluster.Settle(10_000);

        Assert.Equal("db@a", Nodes);
        Assert.Equal(
            (Outcome.Failed, "db.1: volume shop_data cannot leave a, because the disk fails"),
            (JudgeStart().Outcome, JudgeStart().Detail));
    }

    [Theory, InlineData("reboot"), InlineData("left"), InlineData("unmet constraint"), InlineData("swapped room")]
    public void Nothing_else_moves_a_volume(string cause)
    {
        Begin(Db("named").Reserve(0, 2048), Specs.Service("web").Reserve(0, 5120));
        var (db, web) = (Db("named").Reserve(0, 5120), Specs.Service("web").Reserve(0, 2048));

        if (cause == "reboot")
            Cluster.AnnounceShutdown("a");
        else if (cause == "left")
            Cluster.Drain("a");
        else
            Cluster.Do(_shop.Put("shop", cause == "swapped room" ? db : On(db, "nowhere"), web));
        Cluster.Settle(10_000);

        Assert.Equal("a", Cluster.State.Volumes["shop_data"].Copies.Single().NodeId);
    }

    [Theory, InlineData("constraint"), InlineData("reservation")]
    public void An_upgrade_moves_nothing_before_the_next_change_of_the_stack(string cause)
    {
        var old = new FakeCluster();
        old.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Seventh } });
        old.AddNode("a");
        old.Do(_shop.Put("shop", Db("named")));
        old.Settle();
        old.AddNode("b", memoryMiB: 16_384);
        old.Do(Change(cause, Db("named")));
        old.Settle(10_000);
        var running = Assert.Single(old.Live("db"), each => each.IsServing());

        old.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Eighth } });
        old.Settle(10_000);
        Assert.Equal(running.Id, old.Live("db").Single(each => each.IsServing()).Id);

        old.Do(Change(cause, Db("named")));
        old.Settle(10_000);
        Assert.Equal("b", old.Live("db").Single(each => each.IsServing()).NodeId);
    }

    [Fact]
    public void The_data_of_a_stopped_service_and_of_a_new_name_follows_too()
    {
        Begin(Db("named"));
        _shop.Do(Specs.Scale("shop/db", 0));
        _shop.Do(Change("drain", Db("named")));
        Assert.Equal("b", Cluster.State.Volumes["shop_data"].Of("shop/db", 1)!.NodeId);
        Cluster.Drain("a", Availability.Active);

        _shop.Apply(On(Specs.Service("postgres").Mount("data"), "a"));

        Assert.Equal("postgres@a", Nodes);
    }

    [Fact]
    public void The_first_replica_chooses_a_node_with_room_for_all_that_share_its_volume()
    {
        Cluster.AddNode("b", memoryMiB: 16_384);
        _shop.Do(_shop.Put("other", On(Specs.Service("filler", 2).Reserve(0, 1024), "b")));

        _shop.Apply(Db("named").Reserve(0, 4096).With(db => db.Replicas = 3));

        Assert.StartsWith("db@b db@b db@b", Nodes);
    }

    private static ServiceSpec Db(string data) => data switch
    {
        "anonymous" => RiskyCluster.Unnamed(),
        "path" => Specs.Service("db").Bind("/srv/db"),
        _ => Specs.Service("db").Mount("data").With(db => db.StableIdentity = data == "stable"),
    };

    private static ServiceSpec On(ServiceSpec spec, string node) =>
        spec.With(each => each.Constraints.Add($"node.hostname=={node}"));

    private void Begin(params ServiceSpec[] services)
    {
        _shop.Apply(services);
        Cluster.AddNode("b", memoryMiB: 16_384);
    }

    private Operation Change(string cause, ServiceSpec db) => cause switch
    {
        "drain" => new Operation
        {
            UpdateNode = new UpdateNode { NodeId = "a", Availability = Availability.Drain, MovesVolumes = true },
        },
        "constraint" => _shop.Put("shop", On(db, "b")),
        _ => _shop.Put("shop", db.Reserve(0, 12_288)),
    };

    private void Steps(int count)
    {
        for (var step = 0; step < count; step++)
            Cluster.Step();
    }

    // This is the verdict of `orc compose up -d`.
    private ServiceProgress JudgeStart() => ServiceProgress.Of(
        ServiceCounts.OfStack(Cluster.State, "shop"),
        new WaitSoFar(TimeSpan.FromMinutes(1), new Dictionary<string, int>()),
        new AppliedChange(Cluster.State.Revision) { AwaitsOnlyStarts = true }).Single(each => each.Name == "db");
}
