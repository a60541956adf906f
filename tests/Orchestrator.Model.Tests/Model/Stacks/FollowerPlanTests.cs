using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class FollowerPlanTests
{
    [Fact]
    public void The_plan_names_the_services_that_are_replaced_with_another()
    {
        var web = Specs.Service("web").With(s => s.DependsOn.Add(new Dependency { Service = "db", Restart = true }));
        var proxy = Specs.Service("proxy").With(spec => spec.Container.PidMode = "service:web");
        proxy.Affinity.Add("web");
        var cluster = new FakeCluster();
        cluster.Apply(Specs.Service("db"), web, proxy, Specs.Service("other"));

        var next = Specs.Stack("shop", Specs.Service("db", image: "newer"), web, proxy, Specs.Service("other"));
        var plan = StackPlan.Compute(cluster.State, next);

        Assert.Equal(
            ["proxy: it is a sidecar of web", "web: it restarts after the update of db"],
            plan.Where(action => action.Verb == PlannedVerb.Replace && action.Name != "db")
                .Select(action => $"{action.Name}: {action.Fields.Single()}"));
    }
}
