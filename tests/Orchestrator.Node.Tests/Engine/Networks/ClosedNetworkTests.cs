using System.Net;
using Orchestrator.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

[AfterGate]
public sealed class ClosedNetworkTests() : HostPair(s_web)
{
    private const int Port = 7777;
    private const string Dropped = "TimedOut";

    [Fact]
    public async Task Containers_reach_each_other_but_no_machine_and_are_still_reached()
    {
        await SetAsync(isClosed: true);
        var (one, two) = (await A.AttachAsync("one", s_web.Id), await B.AttachAsync("two", s_web.Id));
        var outside = AddHost(3);
        using NamedServer onA = new NamedServer(A.NetnsPath, "a", Port), onB = new NamedServer(B.NetnsPath, "b", Port),
            far = new NamedServer(outside.NetnsPath, "far", Port), peer = new NamedServer(two.NetnsPath, "two", Port);
        IPAddress[] machines =
            [A.Address, B.Address, outside.Address, IPAddress.Parse("10.160.16.1"), IPAddress.Parse("10.160.17.1")];

        var answers = await Task.WhenAll(machines.Select(address => Task.Factory.StartNew(
            () => Client.Udp(one.NetnsPath, address, Port), TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        Assert.All(answers, answer => Assert.Equal(Dropped, answer));
        foreach (var caller in new[] { one.NetnsPath, A.NetnsPath, B.NetnsPath })
            Assert.StartsWith("two", Client.Tcp(caller, two.Addresses[s_web.Id], Port), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Closing_ends_a_known_flow_and_opening_needs_no_new_container()
    {
        var (container, outside) = (await A.AttachAsync("one", s_web.Id), AddHost(3));
        using var far = new NamedServer(outside.NetnsPath, "far", Port);
        using var flow = Client.UdpSocket(container.NetnsPath, outside.Address, Port);
        Assert.StartsWith("far", Client.Udp(flow), StringComparison.Ordinal);

        await SetAsync(isClosed: true);
        Assert.Equal(Dropped, Client.Udp(flow));

        await SetAsync(isClosed: false);
        Assert.StartsWith("far", Client.Tcp(container.NetnsPath, outside.Address, Port), StringComparison.Ordinal);
    }

    private async Task SetAsync(bool isClosed)
    {
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_web with { Closed = isClosed }], [B.AsPeer(17)]));
        await B.EnsureAsync(new NetworkPlan(17, B.Address, [s_web with { Closed = isClosed }], [A.AsPeer(16)]));
    }
}
