using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The service web has two replicas on the nodes a and b, and the node c is empty.</summary>
public sealed class EndingTests
{
    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly List<Replica> _before;

    public EndingTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        _cluster.Apply(Specs.Service("web", 2), Specs.Service("db", 2));
        _cluster.Settle(patienceMs: 10_000);
        _cluster.AddNode("c");
        _before = [.. _cluster.Live("web").OrderBy(replica => replica.Slot)];
    }

    private Service Web => _cluster.State.Services["shop/web"];

    [Fact]
    public void A_start_gives_each_slot_the_files_and_the_node_of_its_stopped_replica()
    {
        Switch(isStopped: true, new Ending { KeepsFiles = true });
        Assert.Empty(_cluster.Live("web"));
        var next = new Replica { ServiceId = Web.Id, Slot = 1 };
        Assert.Equal(_before[0].Id, Endings.FindGiver(_cluster.State, next)?.Id);

        Switch(isStopped: false, null);

        Assert.Equal(NodesOf(_before), NodesOf(_cluster.Live("web")));
        Assert.Null(Endings.FindGiver(_cluster.State, next));
    }

    [Fact]
    public void A_service_that_goes_down_keeps_no_replica()
    {
        Switch(isStopped: true, new Ending { KeepsFiles = true });

        _cluster.Do(new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true, Down = true } });
        _cluster.Settle();

        Assert.Empty(_cluster.State.Replicas);
    }

    [Fact]
    public void A_restart_stays_on_its_nodes()
    {
        Restart(new Ending { KeepsFiles = true });
        _cluster.Settle(patienceMs: 10_000);

        Assert.Empty(_cluster.Live("web").IntersectBy(_before.Select(old => old.Id), replica => replica.Id));
        Assert.Equal(NodesOf(_before), NodesOf(_cluster.Live("web")));
    }

    [Fact]
    public void A_time_for_the_stop_holds_only_for_the_replicas_that_its_command_ends()
    {
        Restart(new Ending { StopMs = 0 });
        Assert.All(_before, replica => Assert.NotNull(Endings.Of(Web, replica)));
        Assert.Null(_cluster.State.Services["shop/db"].Ending);

        _cluster.Settle(patienceMs: 10_000);

        Assert.All(_cluster.Live("web"), replica => Assert.Null(Endings.Of(Web, replica)));
    }

    private static IEnumerable<string> NodesOf(IEnumerable<Replica> replicas) =>
        replicas.OrderBy(replica => replica.Slot).Select(replica => replica.NodeId);

    private void Restart(Ending how) => _cluster.Do(
    [
        new Operation { SteerRollout = new SteerRollout { ServiceId = Web.Id, Verb = RolloutVerb.RolloutRestart } },
        .. Endings.Order(_cluster.State, "shop", [], how),
    ]);

    private void Switch(bool isStopped, Ending? how)
    {
        var turn = new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = isStopped } };
        _cluster.Do([turn, .. Endings.Order(_cluster.State, "shop", [], how)]);
        _cluster.Settle();
    }
}
