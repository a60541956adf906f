using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Fencing;

public sealed class MissingNodesTests
{
    private readonly FakeCluster _cluster = new();
    private readonly ServiceSpec _db = Specs.Service("db").With(s =>
    {
        s.StableIdentity = true;
        s.FenceAfterMs = 60_000;
    });

    [Fact]
    public void Only_a_slot_that_must_not_run_twice_waits_for_a_missing_node()
    {
        var missing = Restore(isMissing: (node, ofDb) => node == ofDb);
        var lostMs = _cluster.NowMs;
        _cluster.Settle();
        Assert.Equal((1, 0), (_cluster.Running("shop/web"), _cluster.Running("shop/db")));
        Assert.Contains($"may still run on {missing}", Db().Message, StringComparison.Ordinal);

        _cluster.Settle(patienceMs: 120_000);
        Assert.Equal(1, _cluster.Running("shop/db"));
        Assert.True(_cluster.NowMs - lostMs >= StableIdentity.GoneAfterMs(_db), "it started too early");
    }

    [Fact]
    public void A_replica_that_has_returned_restarts_although_another_node_is_missing()
    {
        Restore(isMissing: (node, ofDb) => node != ofDb);
        _cluster.Settle();
        _cluster.End(Db(), exitCode: 1);
        _cluster.Settle(patienceMs: 20_000);
        Assert.Equal(1, _cluster.Running("shop/db"));
    }

    private Replica Db() => _cluster.State.ReplicasOf("shop/db").Slot(1).All.Single(r => r.IsLive());

    /// <summary>
    /// Restores a backup that was made before the first replica started. A node is disconnected meanwhile. Returns its
    /// name.
    /// </summary>
    private string Restore(Func<string, string, bool> isMissing)
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        _cluster.Do(Specs.Put(Specs.Stack("shop", _db, Specs.Service("web"))));
        var backup = _cluster.State;
        _cluster.Settle();
        var missing = new[] { "a", "b" }.Single(node => isMissing(node, Db().NodeId));
        _cluster.Cut(missing);
        _cluster.Restore(backup);
        // The missing node is ready in the backup. This call makes the leader of the restored cluster check its
        // heartbeats.
        _cluster.Cut(missing);
        return missing;
    }
}
