using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

/// <summary>Two nodes, of which A enforces lists, and the outside hosts Far and Other. Far is the name server. All
/// four answer on two ports.</summary>
public abstract class EgressLab() : HostPair(s_dual, s_back)
{
    private protected const string Refused = "ConnectionRefused", Dropped = "TimedOut";

    private protected static readonly ClusterNetwork s_dual = s_web with { Ipv6 = IPNetwork.Parse("fd00:1::/64") };

    private readonly List<NamedServer> _servers = [];
    private readonly List<(Assignment Replica, Attachment Attachment)> _started = [];
    private DnsServer _dns = null!;

    private protected LabHost Far { get; private set; } = null!;

    private protected LabHost Other { get; private set; } = null!;

    private protected OutsideNames NameServer { get; private set; } = null!;

    private protected EgressGuard Guard { get; private set; } = null!;

    private protected ManualTime Time { get; } = new ManualTime();

    /// <summary>Hosts of the lab that the next agent takes for metadata services. Null means the real ones.</summary>
    private protected IReadOnlyList<AddressBlock>? Metadata { get; set; }

    private protected NetworkPlan Plan => new NetworkPlan(16, A.Address, [s_dual, s_back], [B.AsPeer(17)]);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        (Far, Other) = (AddHost(8), AddHost(9));
        foreach (var (host, name) in new[] { (A, "a"), (B, "b"), (Far, "far"), (Other, "other") })
        {
            host.Run("ip", "address", "add", $"{Ipv6Of(host)}/64", "dev", "eth0", "nodad");
            Serve(host.NetnsPath, name);
        }
        A.Run("sysctl", "net.ipv4.icmp_ratelimit=0", "net.ipv6.icmp.ratelimit=0");
        NameServer = new OutsideNames(Far) { Addresses = [Far.Address] };
        await StartAgentAsync();
    }

    public override async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        _servers.ForEach(server => server.Dispose());
        if (Guard is not null)
        {
            await StopAgentAsync();
            await NameServer.DisposeAsync();
        }
        await base.DisposeAsync();
    }

    private protected static IPAddress Ipv6Of(LabHost host) =>
        IPAddress.Parse($"2001:db8::{host.Address.GetAddressBytes()[3]}");

    private protected static IPAddress Ipv6Of(IPAddress member) => Ipv6.Of(s_dual.Ipv6!.Value, member);

    /// <summary>Returns the name of the server that answers by TCP, or the error.</summary>
    private protected static string Call(Attachment from, IPAddress address, int port = 80) =>
        Client.Tcp(from.NetnsPath, address, port).Split(' ')[0];

    private protected static Socket SocketIn(string netns) => Namespaces.InNetwork(
        netns, () => new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 20_000 });

    private protected static DnsCode Resolve(
        Attachment from, string name, bool tcp = false, ushort type = DnsMessage.TypeA) =>
        (DnsCode)(Ask(from, DnsMessage.Query(7, name, type), tcp)[3] & 0xF);

    private protected static byte[] Ask(Attachment from, byte[] query, bool tcp = false)
    {
        using var socket = tcp ? SocketIn(from.NetnsPath) : Client.UdpSocket(from.NetnsPath, from.DnsServer!, 53);
        socket.ReceiveTimeout = 20_000;
        if (tcp)
            socket.Connect(from.DnsServer!, 53);
        byte[] length = tcp ? [0, (byte)query.Length] : [];
        socket.Send([.. length, .. query]);
        var buffer = new byte[8192];
        return buffer[length.Length..socket.Receive(buffer)];
    }

    private protected static Assignment ReplicaOf(string id, string[]? own, string[]? demanded = null)
    {
        static EgressList? ListOf(string[]? all) => all is null ? null : new EgressList { Allowed = { all } };
        var spec = new ServiceSpec { Egress = ListOf(own), DemandedEgress = ListOf(demanded) };
        return new Assignment { ReplicaId = id, ServiceId = "shop/web", Spec = spec };
    }

    private protected void Serve(string netns, string name) =>
        _servers.AddRange([new NamedServer(netns, name), new NamedServer(netns, name, 81)]);

    private protected async Task<Attachment> StartAsync(string[]? own, string[]? demanded = null)
    {
        var replica = ReplicaOf($"r{_started.Count}", own, demanded);
        var attachment = await A.AttachAsync(replica.ReplicaId, s_dual.Id, s_back.Id);
        await Guard.LimitAsync(replica, attachment);
        await ServeNamesAsync(attachment);
        _started.Add((replica, attachment));
        return attachment;
    }

    private protected Task FollowAsync(NetworkPlan plan) => Guard.FollowAsync(plan, () => A.EnsureAsync(plan));

    private protected async Task StartAgentAsync()
    {
        Guard = new EgressGuard(A.Thread, Time, Metadata);
        _dns = new DnsServer(A.Networks, A.Thread, NullLogger<DnsServer>.Instance, "/dev/null");
        foreach (var (replica, attachment) in _started)
        {
            await Guard.AdoptAsync(replica, attachment);
            await ServeNamesAsync(attachment);
        }
        await FollowAsync(Plan);
    }

    private protected async Task StopAgentAsync()
    {
        await _dns.DisposeAsync();
        Guard.Dispose();
    }

    private Task ServeNamesAsync(Attachment attachment)
    {
        _dns.Serve(attachment, Guard.FindForwarder(attachment.ContainerId));
        _dns.SetServers(attachment.Addresses[s_dual.Id], [Far.Address]);
        return _dns.UpdateAsync(
            new Dictionary<string, ServiceEndpoint?>(), whole: false, TestContext.Current.CancellationToken);
    }
}
