using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Dispatching;

/// <summary>Tests that connected agents get the addresses of new servers.</summary>
public sealed class KnownServersTests
{
    [Fact]
    public async Task An_agent_is_told_when_a_server_joins()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var agent = await RegisterAsync(group, process: "p1");
        await agent.UntilAsync(m => m.Assignments is not null);
        var joined = await group.AddAsync(group.JoinOptions());
        await agent.UntilAsync(m => m.Servers is { } servers && servers.Addresses.Contains(joined.ApiAddress));
        Assert.Equal(2, agent.Last.Servers.Addresses.Count);
    }

    private static Task<FakeAgent> RegisterAsync(ServerGroup group, string process) => FakeAgent.RegisterAsync(
        group.Channel(Role.Agent, "n1"),
        new Register { NodeId = "n1", Hostname = "n1", Description = Specs.Node(4, 4096), Process = process });
}
