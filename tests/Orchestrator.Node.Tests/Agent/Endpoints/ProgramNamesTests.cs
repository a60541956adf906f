using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Linux.Netlink;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests how the agent finds the machine's listening sockets and the programs that own them.</summary>
public sealed class ProgramNamesTests
{
    [Fact]
    public void A_listening_socket_is_found_with_its_program()
    {
        using var program = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        program.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        program.Listen();
        using var udp = new Socket(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp) { DualMode = false };
        udp.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
        using var sockets = new ListenerSocket();
        var all = sockets.List();
        var found = Assert.Single(all, l => !l.IsUdp && l.Port == ((IPEndPoint)program.LocalEndPoint!).Port);
        Assert.Equal((IPAddress.Loopback, false), (found.Address, found.IsAny));
        var other = Assert.Single(all, l => l.IsUdp && l.Port == ((IPEndPoint)udp.LocalEndPoint!).Port);
        Assert.Equal((true, false, true), (other.IsAny, other.IsOnAll(ipv6: false), other.IsOnAll(ipv6: true)));

        var names = new ProgramNames();
        names.Learn([found.Inode, uint.MaxValue]);
        Assert.Equal([File.ReadAllText("/proc/self/comm").Trim(), "", "the kernel"], new[] { found.Inode, uint.MaxValue, 0u }.Select(names.Of));
        names.Learn([]);
        Assert.Equal("", names.Of(found.Inode));
    }
}
