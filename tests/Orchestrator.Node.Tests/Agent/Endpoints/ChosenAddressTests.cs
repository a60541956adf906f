using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests virtual IPs that users choose with `ipv4_address` from the address ranges of nodes.</summary>
[AfterGate]
public sealed class ChosenAddressTests : BalancedPair
{
    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
    }

    /// <summary>The address may be in the range of this node, of another node, or of no node.</summary>
    [Theory]
    [InlineData("10.160.16.77")]
    [InlineData("10.160.17.77")]
    [InlineData("10.160.99.77")]
    public async Task A_chosen_address_answers_from_every_node(string address)
    {
        await PlanAsync(s_web with { ChosenVirtualIps = [IPAddress.Parse(address)] });
        var service = Service(One, Two);
        service.Networks[0].VirtualIp = address;
        await ApplyAsync(service);
        foreach (var client in new[] { One.NetnsPath, Two.NetnsPath, A.NetnsPath, B.NetnsPath })
            Assert.Equal(["one", "two"], Enumerable.Range(0, 10)
                .Select(_ => Client.Tcp(client, IPAddress.Parse(address), 80).Split(' ')[0])
                .Distinct().Order(StringComparer.Ordinal));
        await PlanAsync(s_web);
        Assert.Empty(A.Run("ip", "route", "show", "exact", $"{address}/32"));
    }

    [Fact]
    public async Task No_container_gets_a_chosen_address()
    {
        var next = await A.AttachAsync("next", s_web.Id);
        var bytes = Address(next).GetAddressBytes();
        var chosen = new IPAddress([.. bytes[..3], (byte)(bytes[3] + 1)]);
        await PlanAsync(s_web with { ChosenVirtualIps = [chosen] });
        Assert.NotEqual(chosen, Address(await A.AttachAsync("last", s_web.Id)));
    }

    private async Task PlanAsync(ClusterNetwork network)
    {
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [network], [B.AsPeer(17)]));
        await B.EnsureAsync(new NetworkPlan(17, B.Address, [network], [A.AsPeer(16)]));
    }
}
