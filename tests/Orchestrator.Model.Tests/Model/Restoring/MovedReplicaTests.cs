using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Restoring;

/// <summary>A replica has moved after the backup, and its former node does not return to the restored cluster.
/// </summary>
public sealed class MovedReplicaTests
{
    private const long UntilDownMs = 60_000;

    private readonly FakeCluster _cluster = new FakeCluster { HasShippedTimes = true };

    [Theory]
    [InlineData(FormatLevel.Fourth, false)]
    [InlineData(FormatLevel.Newest, false)]
    [InlineData(FormatLevel.Newest, true)]
    public void The_replica_that_runs_stays(int level, bool hasStableIdentity)
    {
        var backup = BackUpAndMove(level, Specs.Service("web").With(web => web.StableIdentity = hasStableIdentity));
        var moved = Assert.Single(_cluster.Live("web"));

        RestoreWithoutFormerNode(backup);
        _cluster.Sleep(UntilDownMs);
        _cluster.Settle();

        Assert.Equal(moved.Id, Assert.Single(_cluster.Live("web"), replica => replica.NodeId != "a").Id);
    }

    [Theory]
    [InlineData(FormatLevel.Fourth)]
    [InlineData(FormatLevel.Newest)]
    public void A_later_version_does_not_stop_for_a_replica_that_only_the_backup_knows(int level)
    {
        var backup = BackUpAndMove(level, Specs.Service("web"));
        _cluster.Apply(Specs.Service("web", 1, "later"));
        var moved = Assert.Single(_cluster.Live("web"));

        RestoreWithoutFormerNode(backup);

        Assert.Equal(NodeStatus.NodeReady, _cluster.State.Nodes["a"].Status);
        Assert.Equal(DesiredState.DesiredRunning, _cluster.State.Replicas[moved.Id].Desired);
    }

    private ClusterState BackUpAndMove(int level, ServiceSpec service)
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = level } });
        _cluster.AddNode("a");
        _cluster.Apply(service);
        _cluster.AddNode("b");
        _cluster.AddNode("c");
        var backup = _cluster.State;
        _cluster.Drain("a");
        _cluster.Settle(UntilDownMs);
        return backup;
    }

    private void RestoreWithoutFormerNode(ClusterState backup)
    {
        _cluster.PowerOff("a");
        _cluster.Restore(backup);
        _cluster.Reconcile();
    }
}
