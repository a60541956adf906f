using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;
using static Orchestrator.Tests.Model.Isolating.IsolatingCluster;

namespace Orchestrator.Tests.Model.Isolating;

public sealed class EgressEditTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    private Replica Web => _cluster.Live("web").Single();

    [Theory, InlineData(true, PlannedVerb.Update), InlineData(false, PlannedVerb.Replace)]
    public void An_edit_replaces_a_replica_only_if_its_agent_cannot_change_the_list(bool isCurrent, PlannedVerb verb)
    {
        _cluster.Offer("a", isCurrent: isCurrent);
        _cluster.Apply(WebWith("a.test", "b.test"));
        var before = Web.Id;

        Assert.Equal(verb, StackPlan.Compute(_cluster.State, Specs.Stack("shop", WebWith("a.test")))[0].Verb);
        _cluster.Apply(WebWith("a.test"));

        Assert.Equal((isCurrent, "a.test"), (Web.Id == before, Web.Spec.Egress.Allowed.Single()));
    }

    [Fact]
    public void The_order_to_stop_has_the_edited_time_for_open_requests()
    {
        _cluster.Offer("a", isCurrent: true);
        _cluster.Apply(Specs.Service("web"));
        _cluster.Apply(Specs.Service("web").With(web => web.DrainMs = 30_000));

        var stop = new SetDesired { ReplicaId = Web.Id, Desired = DesiredState.DesiredShutdown };
        _cluster.Do(new Operation { SetDesired = stop });

        Assert.Equal(30_000, new NodeAssignments("a").Whole(View()).Put.Single().Spec.DrainMs);
    }

    [Fact]
    public void The_agent_learns_of_an_edit_but_not_of_another_spelling()
    {
        _cluster.Offer("a", isCurrent: true);
        DemandList("a.test:443", "b.test");
        _cluster.Apply(Specs.Service("web"));
        var agent = new NodeAssignments("a");
        agent.Whole(View());

        DemandList("B.test.", "a.test:443");
        Assert.Empty(agent.Difference(View())?.Put ?? []);
        DemandList("b.test");

        var sent = agent.Difference(View())!.Put.Single();
        Assert.Equal((Web.Id, "b.test"), (sent.ReplicaId, sent.Spec.DemandedEgress.Allowed.Single()));
    }

    private static ServiceSpec WebWith(params string[] list) =>
        Specs.Service("web").With(spec => spec.Egress = new EgressList { Allowed = { list } });

    private ClusterView View() => ClusterView.Of(_cluster.State, null, new Departures(TimeProvider.System));

    private void DemandList(params string[] list) =>
        _cluster.Do(Demand(new DemandsUpdate { Egress = new EgressList { Allowed = { list } } }));
}
