using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class DecisionsTests
{
    private static readonly Operation s_create = new() { CreateReplica = new() { Id = "new", Message = "no node" } };
    private static readonly Operation s_stop = Stop("old");

    [Fact]
    public void A_replica_that_is_placed_later_is_created_on_its_node() => Assert.Equal(
        [s_stop, new() { CreateReplica = new() { Id = "new", NodeId = "a" } }],
        new Decisions(s_create, s_stop, new() { AssignReplica = new() { ReplicaId = "new", NodeId = "a" } }).Operations);

    [Fact]
    public void A_replica_that_is_given_up_is_not_created() => Assert.Equal(
        [s_stop], new Decisions(s_create, s_stop, Stop("new"), new() { RemoveReplica = new() { ReplicaId = "new" } }).Operations);

    [Fact]
    public void Its_last_message_and_preparation_count()
    {
        var preparation = new Preparation { NodeId = "b" };
        Assert.Equal(
            [new() { CreateReplica = new() { Id = "new", Message = "b pulls its image", Preparation = preparation } }],
            new Decisions(
                s_create, new() { PrepareReplica = new() { ReplicaId = "new", Preparation = preparation } },
                new() { SetMessage = new() { ReplicaId = "new", Message = "b pulls its image" } }).Operations);
    }

    private static Operation Stop(string id) => new() { SetDesired = new() { ReplicaId = id, Desired = DesiredState.DesiredShutdown } };
}
