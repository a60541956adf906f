using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Tests the isolation of networks between two machines. The suite Orchestrator.Machine tests it on a single
/// machine.</summary>
[AfterGate]
public sealed class IsolationTests() : HostPair(s_web, s_back)
{
    private const int ServerPort = 4600;

    /// <summary>Packets from containers to other machines get the node's address, from which other nodes accept VXLAN
    /// packets. So the node must drop VXLAN packets that a container builds itself.</summary>
    [Fact]
    public async Task A_container_cannot_write_into_a_network_of_another_node_by_encapsulating_packets_itself()
    {
        var attacker = await A.AttachAsync("attacker", s_web.Id);
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_web], [new NetworkPeer(B.Address, 17)]));
        var target = new IPEndPoint((await B.AttachAsync("target", s_back.Id)).Addresses[s_back.Id], 9999);
        using var listening = Udp(B.Networks.Find("target")!.NetnsPath);
        listening.Bind(target);
        var inner = RawPacket.Frame(
            NodeNumber.Mac(s_back.Vni, 17).ToBytes(), NodeNumber.Mac(s_back.Vni, 16).ToBytes(), 0x0800,
                RawPacket.Udp(new(IPAddress.Parse("10.161.16.9"), 1), target, "forged"));
        using (var socket = Udp(attacker.NetnsPath))
            socket.SendTo([8, 0, 0, 0, 0, 0, (byte)s_back.Vni, 0, .. inner], new IPEndPoint(B.Address, 4789));
        using (var machine = Udp(B.NetnsPath))
            machine.SendTo("allowed"u8, target);
        Assert.Equal("allowed", Receive(listening));
    }

    [Fact]
    public async Task No_container_reaches_a_port_of_the_control_plane_on_any_machine_by_any_address()
    {
        ClosedPort[] closed = [new(A.Address, ServerPort)];
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_web], [new NetworkPeer(B.Address, 17)]) { Closed = closed });
        await B.EnsureAsync(new NetworkPlan(17, B.Address, [s_web], [new NetworkPeer(A.Address, 16)]) { Closed = closed });
        using var server = new NamedServer(A.NetnsPath, "server", ServerPort);
        using var other = new NamedServer(A.NetnsPath, "other", 7777);
        foreach (var container in new[] { await A.AttachAsync("one", s_web.Id), await B.AttachAsync("two", s_web.Id) })
        {
            foreach (var address in new[] { A.Address, IPAddress.Parse("10.160.16.1") })
                Assert.Equal("ConnectionRefused", Client.Tcp(container.NetnsPath, address, ServerPort));
            Assert.StartsWith("other", Client.Tcp(container.NetnsPath, A.Address, 7777), StringComparison.Ordinal);
        }
        Assert.StartsWith("server", Client.Tcp(B.NetnsPath, A.Address, ServerPort), StringComparison.Ordinal);
    }

    private static Socket Udp(string netns)
    {
        var socket = Namespaces.InNetwork(netns, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        socket.ReceiveTimeout = 2000;
        return socket;
    }

    private static string Receive(Socket socket)
    {
        var buffer = new byte[100];
        return Encoding.ASCII.GetString(buffer, 0, socket.Receive(buffer));
    }
}
