using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.State;

/// <summary>No operation breaks a law of the state. So these tests put wrong objects into the state directly, as a bug
/// would.</summary>
public sealed class StateLawTests
{
    [Fact]
    public void A_good_state_breaks_no_law() => Assert.Empty(Good().BrokenLaws);

    [Fact]
    public void A_replica_has_its_service_and_its_node()
    {
        Breaks("a replica has its service", draft => draft.Put(Replica("r2", "shop/gone", 1, "b")));
        Breaks("a live replica has its node", draft => draft.Put(Replica("r2", "shop/web", 2, "gone")));
        Breaks("a replica has its service", draft => draft.Remove(draft.Service("shop/web")!));
        Breaks("a live replica has its node", draft => draft.RemoveNode("a"));
    }

    [Fact]
    public void A_replica_keeps_its_slot_and_its_node()
    {
        Breaks("a replica has one slot", draft => draft.Put(Replica("r1", "shop/web", 2, "a")));
        Breaks("a replica has one node", draft => draft.Put(Replica("r1", "shop/web", 1, "b")));
    }

    [Fact]
    public void No_address_is_used_twice()
    {
        Breaks("an address has one container", draft => draft.Put(Replica("r2", "shop/web", 2, "a")));
        Breaks("a virtual IP has one service", draft => draft.Put(Service("shop/db")));
        Breaks("a node number has one node", draft => draft.Put(Node("c", 16)));
        Breaks("a VXLAN id has one network", draft => draft.Put(Network("other", 7, "10.161.0.0/16")));
        Breaks("an address belongs to one network", draft => draft.Put(Network("other", 8, "10.160.0.0/20")));
    }

    private static void Breaks(string law, Action<Draft> bug)
    {
        var draft = new Draft(Good(), 2, 1, 0);
        bug(draft);
        Assert.Equal(law, Assert.Single(draft.ToState(Answers.None).BrokenLaws).Law);
    }

    private static ClusterState Good()
    {
        var draft = new Draft(ClusterState.Empty, 1, 1, 0);
        draft.Put(Network("shop_default", 7, "10.160.0.0/16"));
        draft.Put(Node("a", 16));
        draft.Put(Node("b", 17));
        draft.Put(Service("shop/web"));
        draft.Put(Replica("r1", "shop/web", 1, "a"));
        return draft.ToState(Answers.None);
    }

    private static Network Network(string id, uint vni, string subnet) => new() { Id = id, Vni = vni, Subnet = subnet };

    private static Node Node(string id, int number) => new() { Id = id, Hostname = id, Number = number };

    private static Service Service(string id) =>
        new() { Id = id, Spec = Specs.Service("web"), VirtualIps = { ["shop_default"] = "10.160.0.2" } };

    private static Replica Replica(string id, string service, int slot, string node) => new()
    {
        Id = id,
        ServiceId = service,
        Slot = slot,
        NodeId = node,
        Spec = Specs.Service("web"),
        Observed = new() { State = ReplicaState.Running, Addresses = { ["shop_default"] = "10.160.16.2" } },
    };
}
