using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests load balancing between a client and its backend. Covers the choice of the backend, the client address
/// that it sees, and connections to a removed backend.</summary>
[AfterGate]
public sealed class ConnectionTests : BalancedPair
{
    private Attachment _client = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _client = await A.AttachAsync("client", s_web.Id);
    }

    [Fact]
    public async Task Row2_A_container_sees_its_clients_address_whichever_node_was_asked()
    {
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
        await ApplyAsync(Service([One, Two]));
        foreach (var node in new[] { A, B })
        {
            Assert.Equal([$"one {Stranger.Address}", $"two {Stranger.Address}"], Seen(() => Client.Tcp(Stranger.NetnsPath, node.Address, 8080)));
            Assert.Equal([$"one {Stranger.Address}", $"two {Stranger.Address}"], Seen(() => Client.Udp(Stranger.NetnsPath, node.Address, 8080)));
        }
        // Node B hides the address of programs on node A from container "one", because its answer would otherwise not
        // return through B.
        Assert.Equal(["one 10.160.17.1", $"two {A.Address}"], Seen(() => Client.Tcp(A.NetnsPath, B.Address, 8080)));

        await ApplyAsync(Service([One, Two], s => s.PreferLocal = true));
        Assert.Equal([$"one {Stranger.Address}"], Seen(() => Client.Tcp(Stranger.NetnsPath, A.Address, 8080)));
        Assert.Equal([$"two {Stranger.Address}"], Seen(() => Client.Tcp(Stranger.NetnsPath, B.Address, 8080)));
    }

    [Fact]
    public async Task One_port_of_a_client_towards_two_nodes_is_two_connections_to_a_container()
    {
        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        await ApplyAsync(Service([Two]));
        for (var port = 40000; port < 40005; port++)
        {
            using var first = From(port, A);
            using var second = From(port, B);
            Assert.All([first, second], s => Assert.Equal($"two {Stranger.Address}", Said(s)));
        }
    }

    [Fact]
    public async Task A_container_whose_node_cannot_answer_by_another_sees_the_node_that_was_asked()
    {
        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_web], [new NetworkPeer(B.Address, 17)]));
        await ApplyAsync(Service([Two]));
        Assert.Equal("two 10.160.16.1", Client.Tcp(Stranger.NetnsPath, A.Address, 8080));
    }

    [Fact]
    public async Task Backends_answer_in_turn_and_a_sticky_services_client_has_one_through_every_node()
    {
        Open.AddRange([new NamedServer(One.NetnsPath, "one"), new NamedServer(Two.NetnsPath, "two")]);
        await ApplyAsync(Service([One, Two]));
        Assert.Equal(5, Enumerable.Range(0, 10).Count(_ => Client.Tcp(_client.NetnsPath, s_virtualIp, 80).StartsWith("one", StringComparison.Ordinal)));
        await ApplyAsync(Service([One, Two], s => s.Sticky = true));
        Assert.Single(Enumerable.Range(0, 10).Select(_ => Client.Tcp(_client.NetnsPath, s_virtualIp, 80)).Distinct());
        Assert.Single(Enumerable.Range(0, 10).Select(i => Client.Tcp(Stranger.NetnsPath, (i % 2 == 0 ? A : B).Address, 8080).Split(' ')[0]).Distinct());
    }

    [Fact]
    public async Task Connections_to_a_container_that_vanished_are_reset_by_its_node()
    {
        await ApplyAsync(Service([Two]));
        Socket[] clients = [Connect(_client, s_virtualIp, 80), Connect(Stranger.NetnsPath, A.Address, 8080), Connect(Stranger.NetnsPath, B.Address, 8080), Connect(_client, Address(Two), 80)];
        await TableB.ApplyAsync(EndpointChange.To([Service([])]), TestContext.Current.CancellationToken);
        await B.Networks.DetachAsync("two", TestContext.Current.CancellationToken);
        await TableB.ResetConnectionsAsync([new IPNetwork(Address(Two), 32)]);
        Assert.All(clients, c => Assert.Equal("ConnectionReset", Wait(c)));
    }

    /// <summary>Ended connections must stay in the table. A client may have reused the port for a new connection, which
    /// would be deleted instead.</summary>
    [Fact]
    public async Task Connections_that_have_ended_are_left_in_the_kernels_table()
    {
        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        await ApplyAsync(Service([Two]));
        Assert.StartsWith("two", Client.Tcp(Stranger.NetnsPath, A.Address, 8080), StringComparison.Ordinal);
        // The server may close its side after the client has returned, and a listing can skip an entry.
        bool HasEnded() => A.Run("cat", "/proc/net/nf_conntrack").Split('\n').Any(line =>
            line.Contains($"src={Address(Two)}", StringComparison.Ordinal)
            && line.Split(' ').Any(word => word is "TIME_WAIT" or "CLOSE"));
        await Testing.Wait.UntilAsync(HasEnded);
        await TableA.ResetConnectionsAsync([new IPNetwork(Address(Two), 32)]);
        await Testing.Wait.UntilAsync(HasEnded);
    }

    [Fact]
    public async Task Connections_to_a_lost_node_are_reset_by_all_others()
    {
        await ApplyAsync(Service([One, Two]));
        var sockets = Enumerable.Range(0, 4).Select(i => i % 2 == 0 ? Connect(_client, s_virtualIp, 80) : Connect(Stranger.NetnsPath, A.Address, 8080)).ToArray();
        B.Run("ip", "link", "set", "eth0", "down");
        await TableA.ApplyAsync(EndpointChange.To([Service([One])]), TestContext.Current.CancellationToken);
        await TableA.ResetConnectionsAsync([NodeNumber.Range(s_web.Subnet, 17)]);
        string[] ends = [.. sockets.Select(Wait).Order(StringComparer.Ordinal)];
        Assert.Equal(["ConnectionReset", "ConnectionReset", "TimedOut", "TimedOut"], ends);
    }

    [Fact]
    public async Task A_guarded_service_answers_its_callers_alone_whichever_way_others_try()
    {
        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        var other = await A.AttachAsync("other", s_web.Id);
        var service = Service([Two], s => s.Guarded = true);
        service.Networks[0].Callers.Add(Address(_client).ToString());
        var change = EndpointChange.To([service]);
        change.Containers["two"] = new PublishedContainer([], Two.Addresses) { ServiceId = service.ServiceId, IsGuarded = true };
        await TableA.ApplyAsync(EndpointChange.To([service]), TestContext.Current.CancellationToken);
        await TableB.ApplyAsync(change, TestContext.Current.CancellationToken);
        foreach (var address in new[] { s_virtualIp, Address(Two) })
        {
            Assert.StartsWith("two", Client.Tcp(_client.NetnsPath, address, 80), StringComparison.Ordinal);
            Assert.Equal("ConnectionRefused", Client.Tcp(other.NetnsPath, address, 80));
        }
        Assert.Equal("ConnectionRefused", Client.Tcp(other.NetnsPath, A.Address, 8080));
        Assert.StartsWith("two", Client.Tcp(Stranger.NetnsPath, A.Address, 8080), StringComparison.Ordinal);
    }

    /// <summary>A service recognizes its callers by their addresses, so a machine outside of the cluster must not forge
    /// one.</summary>
    [Fact]
    public async Task A_stranger_cannot_pass_for_a_container()
    {
        using var listening = Namespaces.InNetwork(One.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        listening.ReceiveTimeout = 2000;
        listening.Bind(new IPEndPoint(IPAddress.Any, 80));
        await ApplyAsync(Service([One]));
        Stranger.Run("ip", "addr", "add", "10.160.16.77/32", "dev", "lo");
        foreach (var (from, says) in new[] { (IPAddress.Parse("10.160.16.77"), "forged"), (Stranger.Address, "honest") })
        {
            using var socket = Namespaces.InNetwork(Stranger.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
            socket.Bind(new IPEndPoint(from, 0));
            socket.SendTo(Encoding.UTF8.GetBytes(says), new IPEndPoint(A.Address, 8080));
        }
        Assert.Equal("honest", Said(listening));
    }

    private static string[] Seen(Func<string> ask) => [.. Enumerable.Range(0, 6).Select(_ => ask()).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Connects from the machine outside of the cluster, with this client port.</summary>
    private Socket From(int port, LabHost node)
    {
        var socket = Namespaces.InNetwork(Stranger.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        socket.ReceiveTimeout = 1000;
        socket.Bind(new IPEndPoint(IPAddress.Any, port));
        socket.Connect(node.Address, 8080);
        return socket;
    }

    private static string Said(Socket socket)
    {
        var buffer = new byte[1500];
        return Encoding.UTF8.GetString(buffer, 0, socket.Receive(buffer));
    }

    private static ServiceEndpoint Service(Attachment[] backends, Action<ServiceEndpoint> more)
    {
        var service = Service(backends);
        more(service);
        return service;
    }

    /// <summary>Opens a connection that sends nothing. The first call also starts the two servers.</summary>
    private Socket Connect(Attachment from, IPAddress address, int port) => Connect(from.NetnsPath, address, port);

    private Socket Connect(string netns, IPAddress address, int port)
    {
        if (Open.Count == 0)
            Open.AddRange([Listen(One), Listen(Two)]);
        var socket = Namespaces.InNetwork(netns, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        Open.Add(socket);
        socket.ReceiveTimeout = 1000;
        socket.Connect(address, port);
        return socket;
    }

    // The kernel completes connections to a listening socket, so the test need not accept them.
    private static Socket Listen(Attachment at)
    {
        var socket = Namespaces.InNetwork(at.NetnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.Bind(new IPEndPoint(IPAddress.Any, 80));
        socket.Listen();
        return socket;
    }

    private static string Wait(Socket socket)
    {
        try
        {
            return $"{socket.Receive(new byte[1])} bytes";
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.WouldBlock ? nameof(SocketError.TimedOut) : e.SocketErrorCode.ToString();
        }
    }
}
