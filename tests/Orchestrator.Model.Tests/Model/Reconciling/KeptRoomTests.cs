using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

public sealed class KeptRoomTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public KeptRoomTests()
    {
        _cluster.AddNode("a", memoryMiB: 1000);
        _cluster.AddNode("b", memoryMiB: 1000);
    }

    [Theory, InlineData(false, "db"), InlineData(true, "api")]
    public void The_first_node_after_a_power_cut_runs_its_database_unless_another_service_may_stop_that(
        bool preempts, string first)
    {
        var api = Specs.Service("api").Reserve(0, 600);
        (api.Priority, api.Preempts) = (50, preempts);
        _cluster.Apply(api, Database("db"));
        var home = _cluster.Live("db")[0].NodeId;
        _cluster.PowerOff("a");
        _cluster.PowerOff("b");
        _cluster.Settle(5000);

        _cluster.Boot(home);
        _cluster.Settle(5000);

        Assert.Equal(first, Assert.Single(_cluster.State.ReplicasOn(home).All.Values, each => each.IsLive()).Service);
    }

    [Fact]
    public void A_database_keeps_its_room_during_its_back_off()
    {
        var db = Database("db").With(spec => spec.Restart = new RestartPolicy { DelayMs = 3000 });
        _cluster.Apply(Specs.Service("api", replicas: 2).Reserve(0, 600), db.With(spec => spec.Priority = 1));

        _cluster.End(_cluster.Live("db")[0], 1);
        _cluster.Settle(5000);

        Assert.Equal((1, 1), (_cluster.Running("shop/db"), _cluster.Running("shop/api")));
    }

    private static ServiceSpec Database(string name) => Specs.Service(name).Mount("data").Reserve(0, 600);
}
