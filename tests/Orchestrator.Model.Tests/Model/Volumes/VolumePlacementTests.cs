using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A named volume is a directory on a single node. A replica must run on the node with its data, or wait and
/// say why.</summary>
public sealed class VolumePlacementTests
{
    private static readonly string[] s_nodes = ["a", "b", "c", "d"];

    private readonly FakeCluster _cluster = new();

    public VolumePlacementTests()
    {
        foreach (var node in s_nodes)
            _cluster.AddNode(node);
    }

    [Fact]
    public void Whatever_happens_a_slot_begins_nowhere_but_at_its_data() =>
        Gen.Select(Gen.Int[0, 11], Gen.Int[0, 1000]).Array[1, 40].Seeded().Sample(story =>
        {
            var cluster = new FakeCluster();
            var homes = new Dictionary<(string, int), string>();
            cluster.Applied += state => CheckHomes(state, homes);
            foreach (var node in s_nodes)
                cluster.AddNode(node);
            foreach (var (what, which) in story)
                Happen(cluster, what, which);
        }, iter: 300);

    [Fact]
    public void A_replica_waits_for_a_node_that_is_down_or_drained_and_says_for_which()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        _cluster.Drain(home);
        _cluster.Settle();
        Assert.Equal($"no node: volume shop_data is on {home}, which is drained; orc volume move takes it elsewhere", Waiting("shop/db").Message);
        Assert.Equal(0, _cluster.Running("shop/db"));
        _cluster.Drain(home, Availability.Active);
        _cluster.Settle();
        _cluster.Cut(home);
        _cluster.Settle();
        Assert.Equal($"no node: volume shop_data is on {home}, which is down; it waits for the node, or for a backup (orc volume restore --node)", Waiting("shop/db").Message);
        _cluster.Return(home);
        _cluster.Settle();
        Assert.Equal(home, Running("shop/db").Single());
    }

    /// <summary>The lost replica may have written to the volume, even if a later replica never starts there.</summary>
    [Fact]
    public void A_slot_stays_with_the_volume_of_a_replica_that_was_lost_before_it_reported()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db").Mount("data")).WithItsVolumes()));
        _cluster.Reconcile();
        var lost = _cluster.State.Replicas.Values.Single();
        Operation Status(NodeStatus status) =>
            new() { SetNodeStatus = new() { NodeId = lost.NodeId, Status = status } };
        _cluster.Do(Status(NodeStatus.NodeDown), new Operation { OrphanReplica = new() { ReplicaId = lost.Id } },
            Status(NodeStatus.NodeReady));
        _cluster.Reconcile();
        var next = _cluster.State.Replicas.Values.Single(r => r.IsLive());
        _cluster.Do(new Operation
        {
            SetObserved = new()
            {
                ReplicaId = next.Id, NodeId = next.NodeId,
                Observed = new() { State = ReplicaState.Rejected }
            },
        });
        Assert.Equal("shop/db", _cluster.State.Volumes["shop_data"].Copies.Single(c => c.NodeId == lost.NodeId).Users
            .Single().ServiceId);
    }

    [Fact]
    public void Data_is_found_again_after_the_stack_was_removed()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Empty(_cluster.State.Services);
        _cluster.Do(Specs.Put(Specs.Stack("load", Specs.Service("x", 9).Reserve(0.3, 100))));
        _cluster.Settle();
        Assert.Equal(home, Apply(Specs.Service("db").Mount("data")));
    }

    [Fact]
    public void Another_service_of_the_stack_goes_where_the_volume_is()
    {
        var home = Apply(Specs.Service("db").Mount("data"), Specs.Service("backup").Mount("data"));
        Assert.Equal(home, Running("shop/backup").Single());
        Apply(Specs.Service("postgres").Mount("data"));
        Assert.Equal(home, Running("shop/postgres").Single());
    }

    [Fact]
    public void Stable_replicas_have_a_volume_each_and_keep_it_when_scaled_down_and_up()
    {
        Apply(Specs.Service("db", 3).Mount("data").With(db => db.StableIdentity = true));
        var homes = Running("shop/db");
        Assert.Equal(3, homes.Distinct().Count());
        foreach (var replicas in new[] { 0, 3 })
        {
            _cluster.Do(Specs.Scale("shop/db", replicas));
            _cluster.Settle();
        }
        Assert.Equal(homes, Running("shop/db"));
    }

    [Fact]
    public void A_replica_that_never_began_leaves_nothing_to_wait_for()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db").Mount("data")).WithItsVolumes()));
        _cluster.Reconcile();
        var replica = _cluster.State.Replicas.Values.Single();
        Assert.Equal(replica.NodeId, _cluster.State.Volumes["shop_data"].Copies.Single().NodeId);
        Report(replica, ReplicaState.Rejected);
        Assert.Empty(_cluster.State.Volumes);
    }

    [Fact]
    public void Slots_keep_their_data_while_their_service_is_global_and_never_begins()
    {
        foreach (var node in (string[])["a", "c", "d"])
            _cluster.Drain(node);
        Apply(Specs.Service("db", 3).Mount("data"));
        foreach (var node in (string[])["a", "c", "d"])
            _cluster.Drain(node, Availability.Active);
        var global = Specs.Service("db").Mount("data").With(s => s.Mode = ServiceMode.Global);
        _cluster.Do(Specs.Put(Specs.Stack("shop", global).WithItsVolumes()));
        _cluster.Reconcile();
        var placed = _cluster.State.Replicas.Values.Where(r => r.Spec.Mode == ServiceMode.Global && r.IsPlaced());
        foreach (var replica in placed.ToList())
            Report(replica, ReplicaState.Rejected);

        Apply(Specs.Service("db", 3).Mount("data"));

        Assert.Equal(["b", "b", "b"], Running("shop/db"));
    }

    [Fact]
    public void An_ephemeral_volume_holds_nobody_back()
    {
        var home = Apply(Specs.Service("cache").Mount("data", ephemeral: true));
        Assert.Empty(_cluster.State.Volumes);
        _cluster.Cut(home);
        _cluster.Settle();
        Assert.NotEqual(home, Running("shop/cache").Single());
    }

    [Fact]
    public void Who_declares_a_volume_ephemeral_frees_the_replica_that_waits_for_it()
    {
        _cluster.Cut(Apply(Specs.Service("db").Mount("data")));
        _cluster.Settle();
        Assert.False(Waiting("shop/db").IsPlaced());
        Apply(Specs.Service("db").Mount("data", ephemeral: true));
        Assert.Single(Running("shop/db"));
    }

    [Fact]
    public void A_node_with_data_is_not_forgotten()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        _cluster.Cut(home);
        _cluster.Settle();
        Assert.Contains("volume shop_data", _cluster.Propose(new Operation { RemoveNode = new() { NodeId = home } }).Refusal.Message, StringComparison.Ordinal);
        _cluster.Do(new Operation { ForgetVolume = new() { Name = "shop_data", NodeId = home, Force = true } }, new Operation { RemoveNode = new() { NodeId = home } });
        _cluster.Settle();
        Assert.NotEqual(home, Running("shop/db").Single());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_data_of_a_lost_machine_stays_known_and_is_used_only_if_no_backup_took_its_place(bool restores)
    {
        var home = Apply(Specs.Service("db").Mount("data").With(s => s.StableIdentity = true));
        _cluster.PowerOff(home);
        // The node is removed long before the lease of its replica has ended.
        _cluster.Do([.. NodeRemoval.Operations(_cluster.State, _cluster.State.Nodes[home], force: true)]);
        _cluster.Settle();
        Assert.Equal(["shop_data.1"], NodeRemoval.Lost(_cluster.State, home));
        Assert.StartsWith($"no node: volume shop_data.1 was on {home}, which was removed from the cluster: `orc volume restore", Waiting("shop/db").Message, StringComparison.Ordinal);
        var target = s_nodes.First(n => n != home);
        if (restores)
        {
            _cluster.Do(new Operation { HoldVolume = new() { Name = "shop_data.1", NodeId = home, Reason = "is being restored" } });
            _cluster.Do(new Operation { ReleaseVolume = new() { Name = "shop_data.1", NodeId = home, MovedTo = target, Arrival = "a1" } });
            _cluster.Settle();
            Assert.Equal([target], Running("shop/db"));
        }
        _cluster.AddNode(home);
        _cluster.Return(home);
        _cluster.Settle();
        Assert.Equal([restores ? target : home], Running("shop/db"));
        var copy = _cluster.State.Volumes["shop_data.1"].Copies.Single(c => c.NodeId == home);
        Assert.Equal((restores, ""), (copy.LeftBehind, copy.RemovedNode));
    }

    [Fact]
    public void Old_files_of_a_removed_node_are_not_taken_for_the_volume_when_it_is_back()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        var target = s_nodes.First(n => n != home);
        _cluster.Do(new Operation { HoldVolume = new() { Name = "shop_data", NodeId = home, Reason = "is being moved", Stop = true } });
        _cluster.Settle();
        _cluster.Do(new Operation { ReleaseVolume = new() { Name = "shop_data", NodeId = home, MovedTo = target } });
        _cluster.Cut(home);
        _cluster.Settle();
        _cluster.Do([.. NodeRemoval.Operations(_cluster.State, _cluster.State.Nodes[home], force: false)]);
        Assert.DoesNotContain(home, _cluster.State.Nodes.Keys);
        _cluster.AddNode(home);
        _cluster.Return(home);
        _cluster.Do(Specs.Scale("shop/db", 4));
        _cluster.Settle();
        Assert.DoesNotContain(home, Running("shop/db"));
    }

    [Fact]
    public void A_global_service_beside_it_does_not_make_data_the_nodes_own()
    {
        var home = Apply(Specs.Service("db").Mount("data"), Specs.Service("backup").Mount("data").With(s => s.Mode = ServiceMode.Global));
        _cluster.Cut(home);
        _cluster.Settle();
        Assert.Contains("volume shop_data", _cluster.Propose(new Operation { RemoveNode = new() { NodeId = home } }).Refusal?.Message, StringComparison.Ordinal);
    }

    /// <summary>The node's own replica of the global service has not started yet, so the data still belongs to the
    /// earlier slot.</summary>
    [Fact]
    public void A_service_that_becomes_global_keeps_the_data_that_its_slots_wrote()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        _cluster.Cut(home);
        _cluster.Settle();
        Apply(Specs.Service("db").Mount("data").With(s => s.Mode = ServiceMode.Global));
        Assert.Contains("volume shop_data", _cluster.Propose(new Operation { RemoveNode = new() { NodeId = home } }).Refusal?.Message, StringComparison.Ordinal);
        _cluster.Return(home);
        _cluster.Settle(2000);
        Assert.Contains(home, Running("shop/db"));
        _cluster.Cut(home);
        _cluster.Settle();
        Assert.Null(_cluster.Propose(new Operation { RemoveNode = new() { NodeId = home } }).Refusal);
    }

    [Fact]
    public void A_moved_volume_takes_its_replica_along_and_until_then_nobody_begins_beside_it()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        var target = s_nodes.First(n => n != home);
        var hold = new HoldVolume { Name = "shop_data", NodeId = home, Reason = $"is being moved to {target}" };
        Assert.Contains("shop/db.1 uses it", _cluster.Propose(new Operation { HoldVolume = hold }).Refusal.Message, StringComparison.Ordinal);
        hold.Stop = true;
        _cluster.Do(new Operation { HoldVolume = hold });
        _cluster.Settle();
        Assert.Equal($"no node: volume shop_data is being moved to {target}", Waiting("shop/db").Message);
        _cluster.Do(new Operation { ReleaseVolume = new() { Name = "shop_data", NodeId = home, MovedTo = target } });
        _cluster.Settle();
        Assert.Equal(target, Running("shop/db").Single());
        Assert.Equal(target, _cluster.State.Volumes["shop_data"].Copies.Single(c => !c.LeftBehind).NodeId);
        _cluster.Do(Specs.Scale("shop/db", 4));
        _cluster.Settle();
        // The node still has old data of another slot, so no new replica may start there.
        Assert.DoesNotContain(home, Running("shop/db"));
        _cluster.Do(new Operation { ForgetVolume = new() { Name = "shop_data", NodeId = home } });
        _cluster.Settle();
        Assert.Equal(4, Running("shop/db").Count);
    }

    [Fact]
    public void A_backup_takes_the_place_of_what_was_lost_with_its_node()
    {
        var home = Apply(Specs.Service("db").Mount("data"));
        _cluster.Cut(home);
        _cluster.Settle();
        var target = s_nodes.First(n => n != home);
        _cluster.Do(new Operation { HoldVolume = new() { Name = "shop_data", NodeId = home, Reason = "is being restored" } });
        _cluster.Do(new Operation { ReleaseVolume = new() { Name = "shop_data", NodeId = home, MovedTo = target, Arrival = "a1" } });
        _cluster.Settle();
        Assert.Equal(target, Running("shop/db").Single());
        Assert.Equal(KeyValuePair.Create("shop_data", "a1"), VolumeNames.FoundBy(_cluster.State, _cluster.State.ReplicasOf("shop/db").Slot(1).Newest!).Single());
        _cluster.Return(home);
        _cluster.Settle();
        Assert.Equal(target, Running("shop/db").Single());
    }

    [Fact]
    public void Only_a_replica_that_comes_after_another_one_must_find_data()
    {
        Apply(Specs.Service("db").Mount("data"));
        var first = _cluster.State.ReplicasOf("shop/db").All.Single();
        Assert.Empty(VolumeNames.FoundBy(_cluster.State, first));
        _cluster.End(first, 1);
        _cluster.Settle();
        Assert.Equal("shop_data", VolumeNames.FoundBy(_cluster.State, _cluster.State.ReplicasOf("shop/db").Slot(1).Newest!).Single().Key);
    }

    private static void CheckHomes(ClusterState state, Dictionary<(string, int), string> homes)
    {
        foreach (var replica in state.Replicas.Values.Where(r => r.IsPlaced() && r.IsLive() && r.Spec.Container.Mounts.Count > 0))
        {
            if (homes.TryGetValue((replica.ServiceId, replica.Slot), out var home))
                Assert.Equal(home, replica.NodeId);
            else if (replica.State() >= ReplicaState.Starting)
                homes[(replica.ServiceId, replica.Slot)] = replica.NodeId;
        }
    }

    private static void Happen(FakeCluster cluster, int what, int which)
    {
        var node = s_nodes[which % s_nodes.Length];
        switch (what)
        {
            case 0: cluster.Cut(node); break;
            case 1: cluster.Return(node); break;
            case 2: cluster.Drain(node); break;
            case 3: cluster.Drain(node, Availability.Active); break;
            case 4 when cluster.State.Services.ContainsKey("shop/db"): cluster.Propose(Specs.Scale("shop/db", which % 6)); break;
            case 5 when cluster.State.Stacks.ContainsKey("shop"): cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } }); break;
            case 6 or 7: cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db", which % 5, which % 3 == 0 ? "app" : "next").Mount("data"), Specs.Service("backup").Mount("data")).WithItsVolumes())); break;
            case 8: cluster.Propose(new Operation { RemoveNode = new() { NodeId = node } }); cluster.AddNode(node); break;
            default:
                for (var i = 0; i < which % 30; i++)
                    cluster.Step();
                break;
        }
    }

    /// <summary>Applies a stack with these services, and returns the node on which the first one runs.</summary>
    private string Apply(params ServiceSpec[] services)
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", services).WithItsVolumes()));
        _cluster.Settle();
        return Running($"shop/{services[0].Name}")[0];
    }

    private List<string> Running(string service) =>
        [.. _cluster.State.ReplicasOf(service).All.Where(r => r.State() == ReplicaState.Running).OrderBy(r => r.Slot).Select(r => r.NodeId)];

    private void Report(Replica replica, ReplicaState state)
    {
        var report = new SetObserved
        {
            ReplicaId = replica.Id,
            NodeId = replica.NodeId,
            Observed = new() { State = state },
        };
        _cluster.Do(new Operation { SetObserved = report });
    }

    private Replica Waiting(string service) => _cluster.State.ReplicasOf(service).All.Single(r => r.IsLive());
}
