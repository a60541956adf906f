using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Membership;

/// <summary>Tests how a machine leaves its cluster.</summary>
[AfterGate]
public sealed class NodeDepartureTests
{
    [Fact]
    public async Task A_node_removes_itself_and_no_other_and_may_ask_again()
    {
        await using var group = await ServerGroup.StartAsync(1);
        foreach (var id in new[] { "node1", "node2" })
            await RegisterAsync(group, id);
        var nodes = () => group.Servers[0].Store.State.Nodes.Keys;

        await LeaveAsync(group.Channel(Role.Agent, "node1"), checkOnly: true);
        Assert.Equal(["node1", "node2"], nodes());

        for (var attempt = 0; attempt < 2; attempt++)
        {
            await LeaveAsync(group.Channel(Role.Agent, "node1"), checkOnly: false);
            Assert.Equal(["node2"], nodes());
        }
    }

    [Fact]
    public async Task An_administrator_uses_node_rm_instead()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var channel = group.Channel(Role.Admin);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => LeaveAsync(channel, checkOnly: false));
        Assert.Equal(StatusCode.PermissionDenied, refusal.StatusCode);
    }

    private static async Task RegisterAsync(ServerGroup group, string id)
    {
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, id), id);
        await agent.UntilAsync(m => m.Registered is not null);
    }

    private static async Task LeaveAsync(ServerChannel channel, bool checkOnly) =>
        await new Orchestrator.Model.Membership.MembershipClient(channel).LeaveClusterAsync(
            new LeaveClusterRequest { CheckOnly = checkOnly }, cancellationToken: ServerGroup.Deadline);
}
