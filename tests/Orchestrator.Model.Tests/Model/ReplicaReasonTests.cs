using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model;

public sealed class ReplicaReasonTests
{
    private static readonly Node s_node = new() { Hostname = "worker-1" };
    private static readonly Service s_service = new() { Id = "shop/web", Name = "web", Spec = new() { Priority = 5 } };

    /// <summary>Servers of the first release write only the message, so the reason must be recognized from
    /// it.</summary>
    [Fact]
    public void A_message_without_a_reason_still_tells_it()
    {
        Explanation[] all =
        [
            Explanation.None,
            Explanation.NoNode("2 drained"),
            Explanation.NoAddress("network shop_default is full on worker-1 (47 of 47)"),
            Explanation.RoomIsMade(s_node),
            Explanation.Dependency("db", "service_healthy"),
            Explanation.BackOff(5000, "ended with exit code 1"),
            Explanation.OldReplicaStops,
            Explanation.NotRestarted("restart condition is none"),
            Explanation.Moves(s_node),
            Explanation.WaitsToMove(s_service, 1),
            Explanation.KeptAvailable("x-orc-min-available keeps 2 of 3 running"),
            Explanation.Preempted(s_service, 1, 0),
            Explanation.DrainEnded(s_node),
            Explanation.NoOtherPlace,
            Explanation.SuccessorFailed,
        ];
        Assert.Equal(all.Select(e => e.Reason), all.Select(e => new Replica { Message = e.Message }.WhyWaiting()));
        Assert.Equal(ReplicaReason.Other, new Replica { Message = "something else" }.WhyWaiting());
    }

    [Fact]
    public void The_state_has_the_reason_beside_the_message()
    {
        var waiting = Waiting(new FakeCluster());
        Assert.Equal((ReplicaReason.NoNode, "no node: the cluster has none yet"), (waiting.Reason, waiting.Message));
    }

    private static Replica Waiting(FakeCluster cluster)
    {
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Settle();
        return Assert.Single(cluster.State.Replicas.Values);
    }
}
