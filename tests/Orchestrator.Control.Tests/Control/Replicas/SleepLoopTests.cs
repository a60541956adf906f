using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Replicas;

[AfterGate]
public sealed class SleepLoopTests
{
    private const string Id = "shop/web";

    private static CancellationToken Deadline => ServerGroup.Deadline;

    [Fact]
    public async Task A_node_lets_a_service_sleep_and_wakes_it_in_its_next_session()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using (await PutToSleepAsync(group, api, registry.Image))
        {
            var why = await api.WhyReplicaAsync(new WhyReplicaRequest { Replica = Id }, cancellationToken: Deadline);
            Assert.StartsWith("shop/web sleeps; ", why.Sleep, StringComparison.Ordinal);
        }

        using var agent = await RegisterAsync(group);
        await AwaitPhaseAsync(agent, SleepPhase.Asleep);
        await agent.ReportAsync(new SleepReport { Wanted = { "no/such", Id } });

        await AwaitPhaseAsync(agent, SleepPhase.Waking);
        var all = await api.ListReplicasAsync(new ListReplicasRequest { All = true }, cancellationToken: Deadline);
        Assert.DoesNotContain(all.Replicas, replica => replica.Reason == ReplicaReason.Sleeps);
    }

    [Fact]
    public async Task A_user_wakes_a_service_but_not_a_stopped_one()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var agent = await PutToSleepAsync(group, api, registry.Image);
        var request = new WakeServiceRequest { Service = "web" };

        await api.WakeServiceAsync(request, cancellationToken: Deadline);
        await AwaitPhaseAsync(agent, SleepPhase.Waking);

        await api.StopStackAsync(new SwitchStackRequest { Name = "shop" }, cancellationToken: Deadline);
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => api.WakeServiceAsync(request, cancellationToken: Deadline).ResponseAsync);
        Assert.EndsWith("run `orc stack start shop`", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_wakes_its_service_and_runs_in_the_new_replica()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var agent = await PutToSleepAsync(group, api, registry.Image);
        var old = agent.Assigned.Keys.Single();

        using var call = api.Exec(cancellationToken: Deadline);
        await call.RequestStream.WriteAsync(
            new ExecInput { Start = new ExecStart { Replica = Id, Command = { "true" } } }, Deadline);
        await agent.UntilAsync(_ => agent.Assigned.Count == 2);
        var woken = agent.Assigned.Keys.Single(id => id != old);
        await agent.ReportAsync(ReplicaState.Running, woken);

        await agent.UntilAsync(message => message.OpenStream is not null);
        Assert.Equal(woken, agent.Last.OpenStream.ReplicaId);
    }

    private static Task<FakeAgent> RegisterAsync(ServerGroup group) => FakeAgent.RegisterAsync(
        group.Channel(Role.Agent, "n1"), "n1", Specs.Node(4, 4096));

    private static async Task<FakeAgent> PutToSleepAsync(ServerGroup group, ApiClient api, string image)
    {
        var agent = await RegisterAsync(group);
        var web = Specs.Service("web", 1, image).With(spec => spec.Sleep = new SleepSpec());
        web.Update = new RolloutPolicy { MonitorMs = 1 };
        var request = new ApplyStackRequest { Spec = Specs.Stack("shop", web) };
        await api.ApplyStackAsync(request, cancellationToken: Deadline);
        await agent.UntilAsync(_ => agent.Assigned.Count == 1);
        await agent.ReportAsync(ReplicaState.Running, agent.Assigned.Keys);
        foreach (var phase in new[] { SleepPhase.Awake, SleepPhase.Drowsy })
            await agent.ReportAsync(new SleepReport { Idle = { [Id] = await AwaitPhaseAsync(agent, phase) } });
        await agent.UntilAsync(_ => agent.Assigned.Values.Single().Desired == DesiredState.DesiredShutdown);
        await agent.ReportAsync(ReplicaState.Shutdown, agent.Assigned.Keys);
        return agent;
    }

    private static async Task<ulong> AwaitPhaseAsync(FakeAgent agent, SleepPhase phase)
    {
        await agent.UntilAsync(
            told => told.Assignments?.PutEndpoints is [var one] && one.SleepState?.Phase == phase);
        return agent.Last.Assignments.PutEndpoints[0].SleepState.Revision;
    }
}
