using CsCheck;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Replicas;

/// <summary>A replica can become ready and unready again. The network may repeat, delay and reorder the reports about
/// it.</summary>
public sealed class ReadinessTests
{
    [Fact]
    public void However_reports_come_the_newest_counts() =>
        Gen.Select(Gen.Bool.List[1, 12], Gen.Int[0, 11].List[0, 40]).Seeded().Sample((flips, order) =>
        {
            var (cluster, replica) = Running();
            // Applies each report at least once, in any order, and some of them again.
            foreach (var index in order.Select(i => i % flips.Count).Concat(Enumerable.Range(0, flips.Count).OrderBy(i => order.IndexOf(i))))
                Report(cluster, replica, index, flips[index]);
            Assert.Equal((!flips[^1], flips.Count), (cluster.State.Replicas[replica.Id].Observed.NotReady, cluster.State.Replicas[replica.Id].Observed.ReadinessMs));
        });

    [Fact]
    public void The_leader_notes_since_when()
    {
        var (cluster, replica) = Running();
        var begun = cluster.NowMs;
        Report(cluster, replica, 1, ready: false);
        cluster.Step();
        Report(cluster, replica, 2, ready: false);
        Assert.Equal(begun, cluster.State.Replicas[replica.Id].NotReadyMs);
        Report(cluster, replica, 3, ready: true);
        Assert.Equal(0, cluster.State.Replicas[replica.Id].NotReadyMs);
    }

    private static (FakeCluster, Replica) Running()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Settle();
        return (cluster, cluster.State.Replicas.Values.Single());
    }

    private static void Report(FakeCluster cluster, Replica replica, int index, bool ready)
    {
        var observed = replica.Observed.Clone();
        (observed.NotReady, observed.ReadinessMs) = (!ready, index + 1);
        cluster.Do(new Operation { SetObserved = new() { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = observed } });
    }
}
