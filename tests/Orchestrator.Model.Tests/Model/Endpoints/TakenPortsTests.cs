using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

/// <summary>If users publish a port that another program has, the warning must name the program and its
/// nodes.</summary>
public sealed class TakenPortsTests
{
    private static readonly ProgramPort s_sshd = new() { Port = 22, Program = "sshd" };

    [Fact]
    public void The_program_and_the_nodes_are_named()
    {
        Assert.Equal(["port 22 of shop/git does not answer on worker-1: sshd listens there"], Warnings(Port(22), ("worker-2", []), ("worker-1", [s_sshd])));
        Assert.Equal(
            ["port 22 of shop/git does not answer on n1, n2, n3 and 2 more nodes: sshd listens there", "port 22 of shop/git does not answer on n6: dropbear listens there"],
            Warnings(Port(22), [.. Enumerable.Range(1, 5).Select(i => ($"n{i}", new[] { s_sshd })), ("n6", [new ProgramPort { Port = 22, Program = "dropbear" }])]));
        Assert.Empty(Warnings(Port(2222), ("worker-1", [s_sshd])));
        Assert.Empty(Warnings(Port(0), ("worker-1", [new ProgramPort()])));
    }

    [Fact]
    public void Protocols_and_addresses_count()
    {
        ProgramPort dns = new() { Port = 53, Protocol = Protocol.Udp, Address = "192.168.122.1", Program = "dnsmasq" };
        Assert.Equal(["port 53/udp of shop/git does not answer on n1 at 192.168.122.1: dnsmasq listens there"], Warnings(Port(53, Protocol.Udp), ("n1", [dns])));
        Assert.Empty(Warnings(Port(53), ("n1", [dns])));
        Assert.Empty(Warnings(Port(53, Protocol.Udp, "10.0.0.1"), ("n1", [dns])));
        Assert.Equal(["port 22 of shop/git does not answer on n1: sshd listens there"], Warnings(Port(22, Protocol.Tcp, "10.0.0.1"), ("n1", [s_sshd])));
    }

    [Fact]
    public void Routes_need_their_ports_too()
    {
        var stack = Specs.Stack("shop", Specs.Service("web").With(s => s.Http.Add(new HttpRoute { Host = "*", Path = "/", Port = 80 })));
        ProgramPort[] nginx = [new() { Port = 80, Program = "nginx" }, new() { Port = 443, Program = "nginx" }];
        Assert.Equal(
            ["port 80 of HTTP routes does not answer on n1: nginx listens there"],
            TakenPorts.Warnings(stack, [("n1", nginx)]).Select(PrivateText.Show));
    }

    [Fact]
    public void A_programs_name_cannot_write_to_the_terminal() => Assert.Equal(
        ["port 22 of shop/git does not answer on n1: ?[31mx listens there", "port 22 of shop/git does not answer on n2: a program listens there"],
        Warnings(Port(22), ("n1", [new ProgramPort { Port = 22, Program = "\u001b[31mx" }]), ("n2", [new ProgramPort { Port = 22 }])));

    private static PortSpec Port(int published, Protocol protocol = Protocol.Tcp, string hostIp = "") =>
        new() { Target = 1, Published = published, Protocol = protocol, HostIp = hostIp };

    private static IEnumerable<string> Warnings(PortSpec port, params (string, ProgramPort[])[] nodes) => TakenPorts.Warnings(
        Specs.Stack("shop", Specs.Service("git").With(s => s.Ports.Add(port))),
        [.. nodes.Select(n => (n.Item1, (IReadOnlyList<ProgramPort>)n.Item2))]).Select(PrivateText.Show);
}
