using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

public sealed class FreePortsTests
{
    [Fact]
    public void The_first_free_port_is_taken_and_stays_with_the_service()
    {
        var state = new ClusterState();
        state = Put(state, "other", Port(8000));
        var spec = Stack("shop", Port(8000, 8002), Port(8001));
        Assert.Equal(["service s0: port 80 is published as 8002"], FreePorts.Choose(spec, state));
        Assert.Equal((8002, 0), (spec.Services[0].Ports[0].Published, spec.Services[0].Ports[0].PublishedLast));

        state = Put(state, "shop", Port(8001));
        var again = Stack("shop", Port(8000, 8002));
        FreePorts.Choose(again, state);
        Assert.Equal(8001, again.Services[0].Ports[0].Published);
    }

    [Fact]
    public void Ports_of_the_cluster_itself_are_not_free()
    {
        var spec = Stack("shop", new PortSpec { Target = 53, Published = ClusterPorts.Vxlan, PublishedLast = ClusterPorts.Vxlan + 1, Protocol = Protocol.Udp });
        FreePorts.Choose(spec, new ClusterState());
        Assert.Equal(ClusterPorts.Vxlan + 1, spec.Services[0].Ports[0].Published);
    }

    private static PortSpec Port(int published, int last = 0) => new() { Target = 80, Published = published, PublishedLast = last };

    private static StackSpec Stack(string name, params PortSpec[] ports) => new()
    {
        Name = name,
        Services = { ports.Select((p, i) => new ServiceSpec { Name = $"s{i}", Replicas = 1, Container = new() { Image = "a" }, Ports = { p } }) },
    };

    private static ClusterState Put(ClusterState state, string name, params PortSpec[] ports)
    {
        var applied = state.Apply(new Change { Operations = { new Operation { PutStack = new() { Spec = Stack(name, ports) } } } }, state.Revision + 1, 1);
        Assert.Null(applied.Result.Refusal);
        return applied.State;
    }
}
