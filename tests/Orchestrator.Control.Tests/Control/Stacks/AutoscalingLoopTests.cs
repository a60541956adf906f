using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Stacks;

[AfterGate]
public sealed class AutoscalingLoopTests
{
    [Fact]
    public async Task An_agent_measures_when_it_is_asked_to_and_the_service_grows()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        var plain = Specs.Stack("shop", Specs.Service("web", 1, registry.Image));
        await api.ApplyStackAsync(new() { Spec = plain }, cancellationToken: ServerGroup.Deadline);
        await agent.UntilAsync(_ => agent.Assigned.Count == 1);
        await agent.ReportAsync(ReplicaState.Running, agent.Assigned.Keys);
        await agent.HeartbeatAsync();
        await agent.UntilAsync(m => m.HeartbeatAck is not null);
        Assert.False(agent.Last.HeartbeatAck.Measure);

        plain.Services[0].Autoscale = new() { Min = 1, Max = 2, CpuPercent = 50, WarmupMs = 0 };
        await api.ApplyStackAsync(new() { Spec = plain }, cancellationToken: ServerGroup.Deadline);
        for (var asked = false; agent.Assigned.Count < 2; asked |= agent.Last.HeartbeatAck.Measure)
        {
            if (asked)
                await agent.MeasureAsync(2_000_000_000);
            await agent.HeartbeatAsync();
            await agent.UntilAsync(m => m.HeartbeatAck is not null);
        }

        var status = (await api.ListServicesAsync(new(), cancellationToken: ServerGroup.Deadline)).Services.Single();
        Assert.Equal((2, 200), (status.Asked, status.CpuPercent));
    }

    [Fact]
    public async Task A_service_grows_with_the_requests_that_all_nodes_pass_to_it()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var first = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        using var second = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n2"), "n2");
        var spec = Specs.Stack("shop", Specs.Service("web", 1, registry.Image).With(s => s.Http.Add(new HttpRoute { Host = "shop.example.com", Path = "/", Port = 80 })));
        spec.Services[0].Constraints.Add("node.hostname==host-n1");
        spec.Services[0].Autoscale = new() { Min = 1, Max = 2, RequestsPerSecond = 100, WarmupMs = 0 };
        await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);
        await first.UntilAsync(_ => first.Assigned.Count == 1);
        await first.ReportAsync(ReplicaState.Running, first.Assigned.Keys);

        // The autoscaler must add up the requests of both nodes, because those of one node are too few for a second
        // replica.
        while (first.Assigned.Count < 2)
        {
            foreach (var agent in new[] { first, second })
                await agent.MeasureAsync("shop/web", 80);
            await first.HeartbeatAsync();
            await first.UntilAsync(m => m.HeartbeatAck is not null);
        }
    }
}
