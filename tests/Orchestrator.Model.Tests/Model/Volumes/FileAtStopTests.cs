using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A program may write its single file while it stops, so its successor is placed only after that.</summary>
public sealed class FileAtStopTests
{
    private const string StateFile = "/srv/state";

    private readonly FakeCluster _cluster = new();

    public static TheoryData<string, bool> Moves => new(
        from cause in new[] { "drain", "constraint", "update", "early drain", "drain with overlap" }
        from writes in new[] { false, true }
        select (cause, writes));

    [Theory, MemberData(nameof(Moves))]
    public void The_report_of_the_end_decides_the_node(string cause, bool writes)
    {
        var db = Specs.Service("db").Bind(StateFile).With(spec => spec.VolumeOverlap = cause == "drain with overlap");
        _cluster.AddNode("a");
        _cluster.Apply(db);
        _cluster.AddNode("b");
        var old = _cluster.Live("db").Single();

        Begin(cause, db.Clone());
        for (var step = 0; step < 20 && _cluster.State.Replicas[old.Id].Desired == DesiredState.DesiredRunning; step++)
            StepUntilStop(old);
        Assert.Equal([old.Id], _cluster.Live("db").Where(replica => replica.IsPlaced()).Select(replica => replica.Id));
        var ended = new Observed { State = ReplicaState.Shutdown };
        if (writes)
            ended.ChangedFiles.Add(StateFile);
        _cluster.Do(new Operation { SetObserved = new() { ReplicaId = old.Id, NodeId = "a", Observed = ended } });
        _cluster.Settle();

        if (writes)
        {
            // Only the constraint moves the file, because these drains leave the volumes.
            var hasMoved = _cluster.State.Volumes[StateFile].On("a")!.LeftBehind;
            Assert.Equal(cause == "constraint", hasMoved);
            Assert.Equal(hasMoved, _cluster.Live("db").Single().NodeId == "b");
        }
        else if (cause != "update")
            Assert.Equal("b", _cluster.Live("db").Single().NodeId);
    }

    [Fact]
    public void Rebalancing_leaves_such_replicas_alone()
    {
        _cluster.AddNode("a");
        _cluster.Apply(Specs.Service("db", 4).Bind(StateFile));
        ReportUnchanged();
        _cluster.Rebalance();
        _cluster.AddNode("b");
        _cluster.Skip(3_600_000);
        _cluster.Settle();

        Assert.All(_cluster.Live("db"), replica => Assert.Equal("a", replica.NodeId));
    }

    private void Begin(string cause, ServiceSpec db)
    {
        if (cause != "early drain")
            ReportUnchanged();
        if (cause == "constraint")
            db.Constraints.Add("node.hostname==b");
        else if (cause == "update")
            (db.Container.Hostname, db.Update) = ("other", new RolloutPolicy { Order = RolloutOrder.StartFirst });
        else
            _cluster.Drain("a");
        _cluster.Do(Specs.Put(Specs.Stack("shop", db)));
        _cluster.Reconcile();
        ReportUnchanged();
        _cluster.Reconcile();
    }

    private void StepUntilStop(Replica old)
    {
        Assert.DoesNotContain(_cluster.Live("db"), replica => replica.Id != old.Id && replica.IsPlaced());
        _cluster.Step();
    }

    private void ReportUnchanged() => _cluster.Do(
        new Operation { SetPathKind = new() { Name = StateFile, NodeId = "a", Kind = PathKind.PathUnchangedFile } });
}
