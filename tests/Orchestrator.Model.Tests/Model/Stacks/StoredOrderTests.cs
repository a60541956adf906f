using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class StoredOrderTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    [Fact]
    public void Equal_settings_in_another_order_or_spelling_are_no_change()
    {
        _cluster.Apply(Web(["one", "two"], "a.test:443", "b.test"));

        Assert.Equal(PlannedVerb.Unchanged, Plan(Web(["two", "one"], "B.test.", "a.test:443")));
    }

    [Fact]
    public void The_order_of_addresses_for_one_name_is_a_change()
    {
        ServiceSpec With(params string[] hosts) => Specs.Service("web").With(s => s.Container.ExtraHosts.Add(hosts));
        _cluster.Apply(With("db:192.0.2.1", "db:192.0.2.2"));

        Assert.Equal(PlannedVerb.Replace, Plan(With("db:192.0.2.2", "db:192.0.2.1")));
    }

    private static ServiceSpec Web(string[] names, params string[] egress) => Specs.Service("web").With(spec =>
    {
        spec.Egress = new EgressList { Allowed = { egress } };
        spec.Container.GroupAdd.Add(names);
        spec.Container.CapDrop.Add(names.Select(name => name == "one" ? "KILL" : "CHOWN"));
        spec.Container.ExtraHosts.Add(names.Select(name => $"{name}:192.0.2.1"));
        spec.Container.Mounts.Add(names.Select(name => new MountSpec { Type = MountType.Tmpfs, Target = $"/{name}" }));
    });

    private PlannedVerb Plan(ServiceSpec web)
    {
        var stack = Specs.Stack("shop", web);
        StoredOrder.Keep(_cluster.State, stack);
        return StackPlan.Compute(_cluster.State, stack)[0].Verb;
    }
}
