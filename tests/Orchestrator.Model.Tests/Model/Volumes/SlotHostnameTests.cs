using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class SlotHostnameTests
{
    private readonly FakeCluster _cluster = new();

    public SlotHostnameTests() => _cluster.AddNode("a");

    private ClusterView View => ClusterView.Of(_cluster.State, null, new Departures(TimeProvider.System));

    [Fact]
    public void The_computed_name_is_the_same_in_every_release() =>
        Assert.Equal("f3v2h5qmutsl", SlotHostnames.Computed("shop/queue", 1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Slots_keep_their_names_whatever_replaces_their_replicas(bool isUpgraded)
    {
        var names = Start(Queue(2), isUpgraded);
        Assert.Equal(2, names.Distinct().Count());

        for (var crashes = 0; crashes < 5; crashes++)
            Crash();
        Assert.Equal(names, Names());
        _cluster.Apply(Queue(2, "newer"));
        _cluster.Settle(5000);
        Assert.Equal(names, Names());
        _cluster.Apply(Queue(0));
        _cluster.Apply(Queue(2));
        Assert.Equal(names, Names());
        RemoveStack();
        _cluster.Apply(Queue(2));
        Assert.Equal(names, Names());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_slot_on_a_network_file_system_takes_its_name_to_another_node(bool isUpgraded)
    {
        var names = Start(Queue().With(s => s.Container.Mounts[0].DriverOptions["type"] = "nfs"), isUpgraded);
        _cluster.AddNode("b");

        _cluster.PowerOff("a");
        _cluster.Skip(60_000);
        _cluster.Settle(60_000);

        Assert.Equal("b", _cluster.Live("queue").Single().NodeId);
        Assert.Equal(names, Names());
    }

    [Fact]
    public void The_upgrade_changes_no_assignment_and_earlier_levels_store_no_name()
    {
        BeginWithThirdLevel(Queue());
        var before = Assignments();
        Assert.Equal("", _cluster.Live("queue").Single().SlotHostname);
        Assert.Empty(_cluster.State.ToSnapshot().KeptHostnames);

        Upgrade();

        // The node only writes the new identity beside the files.
        Assert.Single(before).Identities.Add("shop_data", _cluster.State.Volumes["shop_data"].Copies[0].Identity);
        Assert.Equal(before, Assignments());
        Assert.Single(ClusterState.FromSnapshot(_cluster.State.ToSnapshot()).KeptHostnames);
    }

    [Fact]
    public void A_stack_that_was_removed_before_the_upgrade_gets_its_last_names()
    {
        BeginWithThirdLevel(Queue(2));
        var names = Names();
        RemoveStack();

        Upgrade();
        _cluster.Apply(Queue(2));

        Assert.Equal(names, Names());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restored_cluster_adopts_the_replica_with_its_name(bool isUpgraded)
    {
        var names = Start(Queue(), isUpgraded);
        var backup = _cluster.State.ToSnapshot();
        backup.KeptHostnames.Clear();
        Crash();
        var running = Containers();

        _cluster.Restore(ClusterState.FromSnapshot(backup));
        _cluster.Settle(5000);

        Assert.Equal(running, Containers());
        Crash();
        Assert.Equal(names, Names());
    }

    [Fact]
    public void A_replica_from_before_the_upgrade_keeps_its_name_when_its_stack_is_missing_in_the_backup()
    {
        var backup = _cluster.State;
        var names = Start(Queue(), isUpgraded: true);
        var running = Containers();

        _cluster.Restore(backup);
        _cluster.Apply(Queue());

        Assert.Equal(running, Containers());
        Crash();
        Assert.Equal(names, Names());
    }

    [Fact]
    public void A_common_name_from_a_lost_file_does_not_become_that_of_two_slots()
    {
        _cluster.Apply(Queue(2));
        var backup = _cluster.State;
        _cluster.Apply(Queue(2).With(s => s.Container.Hostname = "rabbitserver"));
        _cluster.Settle(5000);

        _cluster.Restore(backup);
        _cluster.Settle(5000);

        Assert.Equal(2, Names().Distinct().Count());
    }

    [Fact]
    public void Other_services_have_the_names_that_their_specs_give()
    {
        _cluster.Apply(
            Specs.Service("plain"), Specs.Service("reader").Bind("/srv/files", readOnly: true),
            Specs.Service("socket").Bind("/var/run/docker.sock"),
            Specs.Service("named").Mount("a").With(s => s.Container.Hostname = "mine"),
            Specs.Service("stable").Mount("b").With(s => s.StableIdentity = true),
            Specs.Service("uts").Mount("c").With(s => s.Container.UtsMode = "host"));

        Assert.Equal(
            ["", "", "", "", "mine", "stable-1"], Assignments().Select(a => a.Spec.Container.Hostname).Order());
        Assert.False(SlotHostnames.IsNeededBy("queue", Queue().With(s => s.NetworkMode = "host")));
        Assert.False(SlotHostnames.IsNeededBy("queue", Queue().With(s => s.Job = new JobSpec())));
        Assert.False(SlotHostnames.IsNeededBy("queue@3", Queue()));
    }

    [Fact]
    public void Other_containers_find_the_replica_by_the_name()
    {
        var name = Start(Queue(), isUpgraded: false).Single();

        var endpoint = new NodeAssignments("a").Whole(View).PutEndpoints.Single();

        Assert.Equal(name, endpoint.Networks.Single().Backends.Single().Hostname);
    }

    private static ServiceSpec Queue(int replicas = 1, string image = "app") =>
        Specs.Service("queue", replicas, image).Mount("data");

    private List<string> Start(ServiceSpec spec, bool isUpgraded)
    {
        if (!isUpgraded)
        {
            _cluster.Apply(spec);
            return Names();
        }
        BeginWithThirdLevel(spec);
        var names = Names();
        Upgrade();
        return names;
    }

    private void BeginWithThirdLevel(ServiceSpec spec)
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "old", FormatLevel = FormatLevel.Third } });
        _cluster.Apply(spec);
        _cluster.Settle(5000);
    }

    private void Upgrade()
    {
        _cluster.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Fourth } });
        _cluster.Settle();
    }

    private void RemoveStack()
    {
        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _cluster.Settle();
        Assert.Empty(_cluster.State.Services);
    }

    private void Crash()
    {
        foreach (var replica in _cluster.Live("queue"))
        {
            var failed = new Observed(replica.Observed) { State = ReplicaState.Failed, FinishedMs = _cluster.NowMs };
            _cluster.Do(new Operation
            {
                SetObserved = new SetObserved { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = failed },
            });
        }
        _cluster.Settle(60_000);
    }

    private List<Assignment> Assignments() =>
    [
        .. _cluster.State.Nodes.Keys.SelectMany(node => new NodeAssignments(node).Whole(View).Put)
            .Where(told => told.Desired == DesiredState.DesiredRunning).OrderBy(told => told.Slot),
    ];

    private List<(string, ServiceSpec)> Containers() => Assignments().ConvertAll(told => (told.ReplicaId, told.Spec));

    // A node uses the short id if the spec has no host name.
    private List<string> Names() => Assignments().ConvertAll(told =>
        told.Spec.Container.Hostname is { Length: > 0 } name ? name : told.ReplicaId[..12]);
}
