using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Dispatching;

/// <summary>An agent cannot affect other nodes.</summary>
[AfterGate]
public sealed class AgentTrustTests
{
    [Fact]
    public async Task An_oversized_report_gets_through_shortened_and_costs_no_other()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var talker = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await talker.UntilAsync(m => m.Assignments is not null);
        using var other = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n2"), "n2");
        await other.UntilAsync(m => m.Assignments is not null);
        await api.ApplyStackAsync(new() { Spec = Specs.Stack("shop", Specs.Service("web", 2, registry.Image)) }, cancellationToken: ServerGroup.Deadline);
        await Task.WhenAll(talker.UntilAsync(_ => talker.Assigned.Count == 1), other.UntilAsync(_ => other.Assigned.Count == 1));

        var (longOne, plain) = (Report(talker, new string('x', 3_000_000)), Report(other, ""));
        await Task.WhenAll(talker.ReportAsync(longOne), other.ReportAsync(plain));
        await talker.UntilAsync(m => m.Ignored is not null);

        Assert.Contains("it was shortened to 2000", Assert.Single(talker.Last.Ignored.Reasons), StringComparison.Ordinal);
        var server = group.Servers[0].Store;
        while (server.State.Replicas.Values.Any(r => r.State() != ReplicaState.Running))
            await server.WaitForRevisionAfterAsync(server.State.Revision, ServerGroup.Deadline);
        Assert.Equal([0, 2000], server.State.Replicas.Values.Select(r => r.Observed.Message.Length).Order());
    }

    [Fact]
    public async Task A_copied_machine_is_refused_while_its_original_lives_and_takes_no_turn()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var original = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says("first"));
        await original.UntilAsync(m => m.Assignments is not null);
        var asked = original.UntilAsync(m => m.Ping is not null);
        using var copy = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says("second"));

        var refusal = await Assert.ThrowsAsync<RpcException>(() => copy.UntilAsync(_ => false));

        await asked;
        Assert.Equal(StatusCode.AlreadyExists, refusal.StatusCode);
        Assert.Contains(
            "remove /data/agent, and start the agent with --join and --token", refusal.Status.Detail,
            StringComparison.Ordinal);
        await original.HeartbeatAsync();
        await original.UntilAsync(m => m.HeartbeatAck is not null);

        // The copied machine is also refused while the original one is disconnected and looks for a new leader.
        original.Dispose();
        using var again = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says("second", wasRefused: true));
        Assert.Equal(StatusCode.AlreadyExists, (await Assert.ThrowsAsync<RpcException>(() => again.UntilAsync(_ => false))).StatusCode);
        using var back = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says("third"));
        await back.UntilAsync(m => m.Assignments is not null);
    }

    [Fact]
    public async Task A_silent_connection_loses_the_session_to_the_same_agent_or_a_restarted_one()
    {
        await using var group = await ServerGroup.StartAsync(1);
        foreach (var next in new[] { "first", "second" })
        {
            using var broken = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says("first"));
            await broken.UntilAsync(m => m.Assignments is not null);
            using var newer = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), Says(next));
            await newer.UntilAsync(m => m.Assignments is not null);
        }
    }

    private static Register Says(string process, bool wasRefused = false) =>
        new() { NodeId = "n1", Hostname = "one", Process = process, WasRefused = wasRefused, IdentityDirectory = "/data/agent", Description = Specs.Node(4, 4096) };

    private static SetObservedReport Report(FakeAgent agent, string message) =>
        new() { ReplicaId = agent.Assigned.Keys.Single(), Observed = new() { State = ReplicaState.Running, Message = message } };
}
