using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests published SCTP ports with single packets. tests/cgroup-v2/cluster tests them with complete
/// associations.</summary>
[AfterGate]
public sealed class SctpTests : BalancedPair
{
    private const int Published = 5060, Target = 3868;

    [Fact]
    public async Task An_sctp_port_is_balanced_on_every_node_and_shows_the_client()
    {
        await ApplyAsync(Phone(One, Two));
        using var client = new SctpSocket(Stranger.NetnsPath);
        foreach (var node in new[] { A, B })
            Assert.Equal(["one", "two"], Enumerable.Range(0, 4).Select(i => Connect(client, node.Address, 40_000 + i))
                .Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_service_without_replicas_refuses_sctp_at_once()
    {
        await ApplyAsync(Phone());
        using var errors = Namespaces.InNetwork(
            Stranger.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Icmp));
        errors.ReceiveTimeout = 2000;
        using var client = new SctpSocket(Stranger.NetnsPath);
        client.Send(SctpSocket.Init, 40_000, new IPEndPoint(A.Address, Published));
        var answer = new byte[200];
        errors.Receive(answer);
        // ICMP type 3 with code 2 means "protocol unreachable". After "port unreachable", clients would retry for a
        // minute.
        Assert.Equal((3, 2), (answer[20], answer[21]));
    }

    [Fact]
    public async Task An_sctp_port_leaves_tcp_and_udp_alone()
    {
        await ApplyAsync(Phone(One));
        Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, A.Address, Published));
        Assert.Equal("ConnectionRefused", Client.Udp(Stranger.NetnsPath, A.Address, Published));
    }

    private static ServiceEndpoint Phone(params Attachment[] backends)
    {
        var service = Service(backends);
        service.Ports.Clear();
        service.Ports.Add(new PortSpec { Target = Target, Published = Published, Protocol = Protocol.Sctp });
        return service;
    }

    /// <returns>The name of the container that received the packet. The client got its answer.</returns>
    private string Connect(SctpSocket client, IPAddress node, int port)
    {
        using var one = new SctpSocket(One.NetnsPath);
        using var two = new SctpSocket(Two.NetnsPath);
        Task<SctpSocket.Packet?>[] servers = [one.AcceptAsync(), two.AcceptAsync()];
        client.Send(SctpSocket.Init, port, new IPEndPoint(node, Published));
        Assert.Equal(new(new IPEndPoint(node, Published), port, SctpSocket.InitAck, IsIntact: true), client.Receive());
        var first = Task.WaitAny(servers, TestContext.Current.CancellationToken);
        Assert.Equal(
            new(new IPEndPoint(Stranger.Address, port), Target, SctpSocket.Init, IsIntact: true),
            servers[first].Result);
        return first == 0 ? "one" : "two";
    }
}
