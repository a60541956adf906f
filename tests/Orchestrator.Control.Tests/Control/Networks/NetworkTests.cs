using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Networks;

[AfterGate]
public sealed class NetworkTests
{
    [Fact]
    public async Task A_network_is_not_removed_under_what_people_run_by_hand()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await agent.UntilAsync(m => m.Assignments is { Whole: true });
        var made = await api.CreateNetworkAsync(new() { Network = new() { Name = "lan", Subnet = "172.28.0.0/24" } }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal(("lan", "172.28.0.0/24", 1), (made.Network.Id, made.Network.Subnet, made.Network.Shares.Count));
        await agent.UntilAsync(m => m.Assignments is { PutNetworks.Count: 1 });

        await agent.HostAsync("lan", "debug");
        NetworkStatus status;
        do
            status = Assert.Single((await api.ListNetworksAsync(new() { Name = "lan" }, cancellationToken: ServerGroup.Deadline)).Networks);
        while (status.UsedBy.Count == 0);
        Assert.Equal(["container debug on host-n1"], status.UsedBy);
        Assert.Equal(("host-n1", 1, 7, 1, 24), (status.Nodes[0].Hostname, status.Nodes[0].Used, status.Nodes[0].Addresses, status.BlocksUsed, status.Blocks));
        await agent.HostAsync("lan", "debug", isFull: true);
        await agent.UntilAsync(m => m.Assignments is { PutNetworks: [{ Shares.Count: 2 }] });
        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.RemoveNetworkAsync(new() { Name = "lan" }, cancellationToken: ServerGroup.Deadline));
        Assert.StartsWith("network lan: container debug on host-n1 is on it", refusal.Status.Detail, StringComparison.Ordinal);
        var unknown = await Assert.ThrowsAsync<RpcException>(async () => await api.ListNetworksAsync(new() { Name = "wan" }, cancellationToken: ServerGroup.Deadline));
        Assert.Equal("network wan: there is no such network; there are: lan", unknown.Status.Detail);
    }
}
