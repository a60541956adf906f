using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Machine;

/// <summary>Sends forbidden packets from a container through raw sockets. After each attack an allowed packet is sent,
/// and only that one may arrive.</summary>
public sealed class IsolationTests : MachineTest
{
    private const int Port = 9999, ArpType = 0x0806, IpType = 0x0800;

    private readonly Machine _machine;
    private string _attacker = "", _neighbour = "", _stranger = "";

    public IsolationTests(Machine machine)
    {
        Machine.NeedsRoot();
        _machine = machine;
    }

    public override async ValueTask InitializeAsync()
    {
        var file = Path.Combine(_machine.Directory, "isolation.yaml");
        await File.WriteAllTextAsync(file, $$"""
            name: isolation
            services:
              attacker: { image: "{{Machine.Image}}", command: [sleep, "1000"], init: true, networks: [front] }
              neighbour: { image: "{{Machine.Image}}", command: [sleep, "1000"], init: true, networks: [front] }
              stranger: { image: "{{Machine.Image}}", command: [sleep, "1000"], init: true, networks: [back] }
            networks: { front: {}, back: {} }
            """);
        (await _machine.OrcAsync("apply", "-f", file)).Succeeded();
        var replicas = Machine.Json((await _machine.OrcAsync("ps", "isolation", "-o", "json")).Succeeded()).AsArray();
        string Netns(string service) => Path.Combine(_machine.Directory, "run/netns", replicas.Single(r => $"{r!["service"]}" == service)!["id"]!.ToString());
        (_attacker, _neighbour, _stranger) = (Netns("attacker"), Netns("neighbour"), Netns("stranger"));
    }

    protected override async ValueTask CleanUpAsync() =>
        (await _machine.OrcAsync("stack", "rm", "isolation")).Succeeded();

    [Fact]
    public void No_packet_passes_between_networks_whoever_its_sender_claims_to_be()
    {
        var (own, target) = (AddressIn(_attacker), new IPEndPoint(AddressIn(_stranger), Port));
        OnlyAllowed(target, _stranger, () =>
        {
            foreach (var sender in new[] { own, GatewayOf(target.Address), Next(target.Address), target.Address, IPAddress.Loopback, IPAddress.Parse("8.8.8.8") })
                SendRaw(RawPacket.Udp(new(sender, 1), target, "forged"), target.Address);
        });
    }

    [Fact]
    public void No_packet_reaches_a_neighbour_from_an_address_that_is_not_the_senders()
    {
        var target = new IPEndPoint(AddressIn(_neighbour), Port);
        OnlyAllowed(target, _neighbour, () =>
        {
            foreach (var sender in new[] { GatewayOf(target.Address), Next(Next(target.Address)), target.Address, IPAddress.Parse("8.8.8.8") })
                SendRaw(RawPacket.Udp(new(sender, 1), target, "forged"), target.Address);
            // The allowed packet takes the same way with its true sender, so the forged ones were not lost for another
            // reason.
            SendFrame(IpType, RawPacket.Udp(new(AddressIn(_attacker), 1), target, "allowed"));
        });
    }

    /// <summary>
    /// The container claims the addresses of its neighbour and of the gateway. The machine and the neighbour must still
    /// reach each other.
    /// </summary>
    [Fact]
    public void A_forged_ARP_answer_has_no_effect()
    {
        var target = new IPEndPoint(AddressIn(_neighbour), Port);
        OnlyAllowed(target, _neighbour, () =>
        {
            foreach (var claimed in new[] { target.Address, GatewayOf(target.Address) })
                SendFrame(ArpType, [0, 1, 8, 0, 6, 4, 0, 2, .. MacIn(_attacker), .. claimed.GetAddressBytes(), 0, 0, 0, 0, 0, 0, .. claimed.GetAddressBytes()]);
        });
    }

    [Fact]
    public void No_loopback_port_is_reached_from_another_container()
    {
        foreach (var (netns, to) in new[] { (_neighbour, AddressIn(_neighbour)), ($"/run/netns/{File.ReadAllText(Path.Combine(_machine.Directory, "name")).Trim()}-inside", GatewayOf(AddressIn(_attacker))) })
            OnlyAllowed(new IPEndPoint(IPAddress.Loopback, Port), netns, () =>
            {
                SendRaw(RawPacket.Udp(new(AddressIn(_attacker), 1), new(IPAddress.Loopback, Port), "forged"), to);
                SendRaw(RawPacket.Udp(new(AddressIn(_attacker), 1), new(to, Port), "forged"), to);
                SendFrame(IpType, RawPacket.Udp(new(AddressIn(_attacker), 1), new(IPAddress.Loopback, Port), "forged"));
                SendFrame(IpType, RawPacket.Udp(new(IPAddress.Loopback, 1), new(IPAddress.Loopback, Port), "forged"));
            }, from: netns);
    }

    [Fact]
    public void The_ports_of_the_control_plane_are_closed()
    {
        foreach (var address in new[] { IPAddress.Parse(Machine.Address), GatewayOf(AddressIn(_attacker)) })
            foreach (var port in new[] { 4600, 4601 })
            {
                using var socket = Namespaces.InNetwork(_attacker, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
                Assert.Equal(SocketError.ConnectionRefused, Assert.ThrowsAny<SocketException>(() => socket.Connect(address, port)).SocketErrorCode);
            }
    }

    /// <param name="target">An address in the namespace <paramref name="netns"/> where a socket listens.</param>
    /// <param name="from">The namespace that may send to it; null for the machine.</param>
    private void OnlyAllowed(IPEndPoint target, string netns, Action attack, string? from = null)
    {
        using var listening = Namespaces.InNetwork(netns, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        listening.ReceiveTimeout = 5000;
        listening.Bind(target);
        attack();
        var machine = $"/run/netns/{File.ReadAllText(Path.Combine(_machine.Directory, "name")).Trim()}-inside";
        using (var allowed = Namespaces.InNetwork(from ?? machine, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp)))
            allowed.SendTo("allowed"u8, target);
        var buffer = new byte[100];
        Assert.Equal("allowed", Encoding.ASCII.GetString(buffer, 0, listening.Receive(buffer)));
    }

    /// <summary>Sends a packet with its own IP header over the container's route.</summary>
    private void SendRaw(byte[] packet, IPAddress to)
    {
        using var socket = Namespaces.InNetwork(_attacker, () => new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Raw));
        try
        {
            socket.SendTo(packet, new IPEndPoint(to, 0));
        }
        catch (SocketException)
        {
            // The kernel refuses some forged packets in the container's namespace. SendFrame avoids these checks.
        }
        SendFrame(IpType, packet);
    }

    /// <summary>Sends an Ethernet frame directly to the other end of the container's veth pair, which avoids the
    /// container's routes and firewall rules.</summary>
    private void SendFrame(ushort type, byte[] content) => Namespaces.InNetwork(_attacker, () =>
    {
        using var socket = new Socket(AddressFamily.Packet, SocketType.Raw, ProtocolType.Unspecified);
        var link = NetworkInterface.GetAllNetworkInterfaces().Single(i => i.Name == "eth0").GetIPProperties().GetIPv4Properties().Index;
        foreach (var to in new byte[][] { GatewayMac(), [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF] })
            socket.SendTo(RawPacket.Frame(to, MacIn(_attacker), type, content), new LinkEndPoint(link));
        return true;
    });

    private byte[] GatewayMac() => Convert.FromHexString(Namespaces.InNetwork(_attacker, () =>
        File.ReadAllLines("/proc/thread-self/net/arp").Select(l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries)).First(w => w[0] == GatewayOf(AddressIn(_attacker)).ToString())[3]).Replace(":", "", StringComparison.Ordinal));

    private static byte[] MacIn(string netns) => Namespaces.InNetwork(netns, () => NetworkInterface.GetAllNetworkInterfaces().Single(i => i.Name == "eth0").GetPhysicalAddress().GetAddressBytes());

    private static IPAddress AddressIn(string netns) => Namespaces.InNetwork(netns, () => NetworkInterface.GetAllNetworkInterfaces().Single(i => i.Name == "eth0")
        .GetIPProperties().UnicastAddresses.Single(a => a.Address.AddressFamily == AddressFamily.InterNetwork).Address);

    private static IPAddress GatewayOf(IPAddress address) => new([.. address.GetAddressBytes()[..3], 1]);

    private static IPAddress Next(IPAddress address) => new([.. address.GetAddressBytes()[..3], (byte)(address.GetAddressBytes()[3] + 1)]);

    /// <summary>The address of a packet socket (struct sockaddr_ll) with the number of an interface.</summary>
    private sealed class LinkEndPoint(int index) : EndPoint
    {
        public override AddressFamily AddressFamily => AddressFamily.Packet;

        public override SocketAddress Serialize()
        {
            var address = new SocketAddress(AddressFamily.Packet, 20);
            for (var i = 0; i < 4; i++)
                address[4 + i] = (byte)(index >> (8 * i));
            return address;
        }
    }
}
