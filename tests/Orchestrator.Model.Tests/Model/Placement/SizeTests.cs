using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class SizeTests
{
    private const long DayMs = 86_400_000;

    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly Dictionary<string, long> _usedMiB = [], _freeDiskGiB = [];
    private SizeWatch _watch = SizeWatch.None;

    public SizeTests() =>
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });

    [Fact]
    public void New_services_fill_machines_in_proportion()
    {
        AddNodes(512, 2048, 4096);

        _cluster.Apply(Enumerable.Range(0, 13).Select(number => Specs.Service($"s{number}")));

        Assert.Equal([1, 4, 8], _cluster.State.Nodes.Keys.Select(node => _cluster.State.ReplicasOn(node).Live));
    }

    [Fact]
    public void The_replicas_of_a_lost_node_go_where_their_sizes_fit_and_large_ones_first()
    {
        AddNodes(8192);
        (_usedMiB["a"], _usedMiB["b"], _usedMiB["c"]) = (300, 600, 1900);
        _cluster.Apply(_usedMiB.Keys.Select(name => Specs.Service(name)));
        Measure();
        AddNodes(1000, 2000);

        _cluster.Drain("n0");
        _cluster.Settle(60_000);

        Assert.Equal("n1 n1 n2", NodesOf("a", "b", "c"));
    }

    [Fact]
    public void A_size_refuses_no_replica_and_does_not_override_the_spreading()
    {
        AddNodes(8192, 512);
        _usedMiB["web"] = 3000;
        _cluster.Apply(Specs.Service("web"));
        Measure();

        _cluster.Apply(Specs.Service("web", replicas: 2));

        Assert.Equal("n0 n1", NodesOf("web"));
        var verdicts = PlacementReview.Of(_cluster.State, _cluster.Live("web").Single(each => each.NodeId == "n1"));
        Assert.Equal("it lacks 2.43 GiB for the measured size", verdicts[0].Drawback);
    }

    [Fact]
    public void A_size_grows_by_quarters_and_shrinks_to_the_peak_of_a_week()
    {
        AddNodes(8192);
        _cluster.Apply(Specs.Service("web"));
        long SizeAfter(long days, long usedMiB)
        {
            _cluster.Sleep(days * DayMs);
            _usedMiB["web"] = usedMiB;
            Measure();
            return _cluster.State.ReplicasOn("n0").SizeBytes >> 20;
        }

        (long Days, long UsedMiB)[] steps = [(0, 20), (0, 1000), (0, 300), (3, 600), (4, 200), (1, 700), (0, 800)];

        Assert.Equal([128, 1000, 1000, 1000, 600, 600, 800], steps.Select(step => SizeAfter(step.Days, step.UsedMiB)));
    }

    [Theory]
    [InlineData(3, "n1 n0"), InlineData(45, "n0 n0")]
    public void A_new_volume_avoids_a_node_with_much_less_free_disk(long freeGiB, string nodes)
    {
        AddNodes(8192, 2048);
        (_freeDiskGiB["n0"], _freeDiskGiB["n1"]) = (freeGiB, 100);
        Measure();

        _cluster.Apply(Specs.Service("db").Mount("data"), Specs.Service("web"));

        Assert.Equal(nodes, NodesOf("db", "web"));
    }

    [Fact]
    public void A_full_node_gives_away_only_what_is_needed_and_may_move_and_gets_nothing_back()
    {
        AddNodes(2000);
        (_usedMiB["a"], _usedMiB["b"], _usedMiB["db"]) = (400, 600, 900);
        _cluster.Apply(Specs.Service("a"), Specs.Service("b"), Specs.Service("db").Mount("data"));
        AddNodes(4000);
        string NodesAfterMinutes()
        {
            for (var minute = 0; minute < 5; minute++)
            {
                _cluster.Sleep(60_000);
                Measure();
                _cluster.Settle(30_000);
            }
            return NodesOf("a", "b", "db");
        }

        Assert.Equal("n0 n1 n0", NodesAfterMinutes());

        _cluster.Apply(Specs.Service("b"), Specs.Service("db").Mount("data"));
        _cluster.Do(new Operation { NoteSizes = new NoteSizes { Shortages = { ["n1"] = true } } });
        _cluster.Settle(30_000);
        Assert.Equal("n1", NodesOf("b"));
    }

    private void AddNodes(params long[] memoryMiB)
    {
        foreach (var size in memoryMiB)
            _cluster.AddNode($"n{_cluster.State.Nodes.Count}", memoryMiB: size);
    }

    private string NodesOf(params string[] services) =>
        string.Join(' ', services.SelectMany(name => _cluster.Live(name).Select(each => each.NodeId).Order()));

    private void Measure()
    {
        var counters = _cluster.State.Nodes.Keys.ToDictionary(node => node, node => new NodeCounters
        {
            Disks = { new DiskFacts { TotalBytes = 1L << 40, FreeBytes = _freeDiskGiB.GetValueOrDefault(node) << 30 } },
            HeldBytes =
            {
                _cluster.State.Replicas.Values
                    .ToDictionary(each => each.Id, each => _usedMiB.GetValueOrDefault(each.Service) << 20),
            },
        });
        (_watch, var note) = _watch.Look(_cluster.State, counters, _cluster.NowMs);
        if (note is not null)
            _cluster.Do(note);
    }
}
