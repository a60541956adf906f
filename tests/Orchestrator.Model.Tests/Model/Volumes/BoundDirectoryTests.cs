using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Tests.Model.Planning;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A volume with <c>o: bind</c> ties its replica unless the node has found its files unchanged.</summary>
public sealed class BoundDirectoryTests
{
    private const string Site = "/srv/site";

    private readonly RiskyCluster _cluster = new RiskyCluster("a");

    private FakeCluster Fake => _cluster.Cluster;

    [Theory]
    [InlineData("/site", true, "a c", "c"), InlineData("/site", false, "a c", ""), InlineData("/site", true, "a", "")]
    [InlineData("/var/lib/mysql", true, "a c", "")]
    public void Only_unchanged_files_let_a_replica_leave(string target, bool isUnchanged, string holders, string to)
    {
        Start(holders, Mounting("web", target));

        Drain("a", isUnchanged);

        Assert.Equal(to, NodeOf("web"));
    }

    [Fact]
    public void Services_with_one_directory_stay_together()
    {
        Start("a b c", Mounting("web"), Mounting("php"), Mounting("viewer", onlyReads: true));

        Drain("a", isUnchanged: true);

        Assert.NotEqual("", NodeOf("web"));
        Assert.Equal([NodeOf("web"), NodeOf("web")], [NodeOf("php"), NodeOf("viewer")]);
    }

    [Fact]
    public void The_next_replica_ties_the_slot_again_and_the_first_node_may_go()
    {
        Start("a b c", Mounting("web"));
        Drain("a", isUnchanged: true);
        Fake.PowerOff("a");
        Fake.Do(new Operation { RemoveNode = new RemoveNode { NodeId = "a" } });

        Fake.PowerOff(NodeOf("web"));
        Fake.Settle(600_000);

        Assert.Equal(0, Fake.Running("shop/web"));
    }

    [Fact]
    public void A_replica_that_starts_again_on_its_node_may_write()
    {
        Start("a b c", Mounting("web"));
        End(Fake.Live("web").Single(), ReplicaState.Failed, isUnchanged: true);
        Fake.Settle(6000);
        Assert.Equal("a", NodeOf("web"));

        Drain("a", isUnchanged: false);

        Assert.Equal("", NodeOf("web"));
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public void A_drain_announces_an_outage_only_for_changed_files(bool isUnchanged, int notes)
    {
        Start("a b", Mounting("web"));
        var facts = Fake.Facts() with { UnchangedPaths = isUnchanged ? [("a", Site)] : [] };

        Assert.Equal(notes, Fake.AfterDrain("a", facts: facts).Stops.Count);
    }

    private static ServiceSpec Mounting(string name, string target = "/site", bool onlyReads = false) =>
        Specs.Service(name).With(spec => spec.Container.Mounts.Add(new MountSpec
        {
            Source = "site", Target = target, ReadOnly = onlyReads,
            DriverOptions = { ["type"] = "none", ["o"] = "bind", ["device"] = Site },
        }));

    private string NodeOf(string service) => Fake.Live(service).Single().NodeId;

    private void Start(string holders, params ServiceSpec[] services)
    {
        _cluster.Apply(services);
        Fake.AddNode("b");
        Fake.AddNode("c");
        var answers = Fake.State.Nodes.Keys.ToDictionary(id => id, id => new ExaminePathsResponse
        {
            Paths = { [Site] = holders.Split(' ').Contains(id) ? NodePath.PathOwn : NodePath.PathAbsent },
        });
        var put = _cluster.Put("shop", services);
        put.PutStack.Holders = FoundHolders.Of(Fake.State, put.PutStack.Spec, new NodeAnswers(answers));
        _cluster.Do(put);
    }

    private void Drain(string node, bool isUnchanged)
    {
        var running = Fake.State.ReplicasOn(node).All.Values.Where(replica => replica.IsLive()).ToList();
        Fake.Drain(node);
        Fake.Reconcile();
        foreach (var replica in running)
        {
            Assert.Equal(DesiredState.DesiredShutdown, Fake.State.Replicas[replica.Id].Desired);
            End(replica, ReplicaState.Shutdown, isUnchanged);
        }
        Fake.Settle(6000);
    }

    private void End(Replica replica, ReplicaState state, bool isUnchanged)
    {
        var ended = new Observed(replica.Observed) { State = state };
        if (isUnchanged)
            ended.UnchangedPaths.Add(Site);
        var report = new SetObserved { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = ended };
        Fake.Do(new Operation { SetObserved = report });
    }
}
