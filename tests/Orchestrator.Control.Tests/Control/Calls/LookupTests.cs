using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Calls;

[AfterGate]
public sealed class LookupTests
{
    [Fact]
    public void During_an_update_a_slot_means_the_replica_that_runs()
    {
        var cluster = new FakeCluster { HoldsPulls = true };
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Settle();
        var old = Assert.Single(cluster.State.Replicas.Values);
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", image: "web:2"))));
        cluster.Step();
        var next = Lookup.Replica(cluster.State, "web.1");

        Assert.NotEqual(old.Id, next.Id);
        Assert.Equal(old.Id, Lookup.Replica(cluster.State, "web.1", Lookup.IsRunning).Id);
        Assert.Equal(old.Id, Lookup.Replica(cluster.State, "shop/web", Lookup.HasLog).Id);
        Assert.Equal(next.Id, Lookup.Replica(cluster.State, next.Id, Lookup.IsRunning).Id);
    }

    [Fact]
    public void The_name_of_a_service_has_precedence_over_the_beginning_of_an_id()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        cluster.Settle();
        var name = Assert.Single(cluster.State.Replicas.Values).Id[..2];
        Assert.Equal("web", Lookup.Replica(cluster.State, name).Service);

        cluster.Do(Specs.Put(Specs.Stack("data", Specs.Service(name))));
        cluster.Settle();

        Assert.Equal(name, Lookup.Replica(cluster.State, name, Lookup.IsRunning).Service);
    }
}
