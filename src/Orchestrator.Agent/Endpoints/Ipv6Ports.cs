using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Networks;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Forwards connections from this machine's IPv6 addresses to published TCP ports of IPv4 services, because
/// the kernel does not translate between the two. The agent connects to the same port on loopback, where the usual
/// rules apply. These connections break when the agent ends, and the container sees an address of
/// <see cref="RelayedClients"/>.</summary>
/// <param name="isContainer">Tells whether an address belongs to a container of the cluster.</param>
/// <param name="host">Opens sockets in the machine's network namespace. Tests use another namespace instead.</param>
/// <param name="logger">Receives failures.</param>
internal sealed class Ipv6Ports(NetnsThread host, Func<IPAddress, bool> isContainer, ILogger logger) : IAsyncDisposable
{
    private const int SilentSeconds = 300;

    // From include/uapi/linux/netfilter_ipv6/ip6_tables.h: the option returns the destination that a connection had
    // before the kernel redirected it.
    private const int Ipv6Level = 41, OriginalDestination = 80, PortAt = 2, IpAt = 8, IpLength = 16, AddressLength = 28;

    // The agent connects to published ports at this unusual loopback address. With 127.0.0.1, clients from outside
    // could reach programs that listen only on that address.
    private static readonly IPAddress s_published = IPAddress.Parse("127.111.114.99");

    private readonly Ipv6Redirection _redirection = new();
    private readonly CancellationTokenSource _closing = new();
    private volatile IReadOnlySet<int> _ports = new HashSet<int>(), _guarded = new HashSet<int>();
    private Socket? _listener;
    private Task _accepting = Task.CompletedTask;
    private string _error = "";

    /// <summary>The agent's port to which the kernel redirects connections to published ports, or 0 if it redirects
    /// none.</summary>
    public int RelayPort { get; private set; }

    /// <summary>The ports that are published at one IPv6 address. The next <see cref="SetAsync"/> opens them.</summary>
    public IReadOnlySet<IPEndPoint> Bound { get; set; } = new HashSet<IPEndPoint>();

    /// <summary>The allowed networks of the ports that are not open to everybody.</summary>
    public IReadOnlyDictionary<int, AddressBlock[]> Clients { get; set; } = new Dictionary<int, AddressBlock[]>();

    /// <summary>Returns the address at which the kernel's rules for IPv4 must publish a port of this address.</summary>
    public static IPAddress? ToIpv4(IPAddress? address) =>
        address?.AddressFamily == AddressFamily.InterNetworkV6 ? s_published : address;

    /// <summary>Sets the published ports that accept IPv6 connections. If a program of this machine listens on such a
    /// port, it still gets the connections. Open connections stay open. This method is not thread-safe.</summary>
    /// <param name="ports">The published ports of this machine.</param>
    /// <param name="guarded">Ports of services that allow only some callers. Containers cannot reach them over IPv6.
    /// The agent forwards such connections, so the service would see the agent as the caller.</param>
    /// <param name="programs">The listening sockets of this machine's programs.</param>
    public async Task SetAsync(IReadOnlySet<int> ports, IReadOnlySet<int> guarded, IReadOnlyCollection<Listener> programs)
    {
        _ports = ports;
        _guarded = guarded;
        try
        {
            if (ports.Count + Bound.Count > 0)
                await OpenAsync();
            var rules = RelayPort == 0 ? "" : Ipv6Redirection.Compute(ports, programs, RelayPort, Bound);
            await host.RunAsync(() => _redirection.Ensure(rules));
            _error = "";
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            if (_error != e.Message)
                logger.LogWarning(
                    "published ports do not answer on this machine's IPv6 addresses yet; trying again: {Message}",
                    _error = e.Message);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        Bound = new HashSet<IPEndPoint>();
        await SetAsync(new HashSet<int>(), _guarded, []);
        _listener?.Dispose();
        await _accepting;
        await host.RunAsync(_redirection.Dispose);
        _closing.Dispose();
    }

    private async Task OpenAsync()
    {
        // A machine without IPv6 needs no listener.
        if (_listener is not null || !Ipv6.IsHere)
            return;
        var listener = await host.RunAsync(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = false });
        try
        {
            listener.Bind(new IPEndPoint(IPAddress.IPv6Any, 0));
            listener.Listen(1024);
        }
        catch (SocketException)
        {
            listener.Dispose();
            throw;
        }
        (_listener, RelayPort) = (listener, ((IPEndPoint)listener.LocalEndPoint!).Port);
        _accepting = Task.Run(() => AcceptAsync(listener));
    }

    private static IPEndPoint FindAsked(Socket client)
    {
        var address = new byte[AddressLength];
        client.GetRawSocketOption(Ipv6Level, OriginalDestination, address);
        return new IPEndPoint(
            new IPAddress(address.AsSpan(IpAt, IpLength)),
                BinaryPrimitives.ReadUInt16BigEndian(address.AsSpan(PortAt)));
    }

    private async Task AcceptAsync(Socket listener)
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                PassOnAsync(await listener.AcceptAsync(_closing.Token)).Detach();
            }
            catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException || (e is SocketException { SocketErrorCode: SocketError.OperationAborted }))
            {
                return;
            }
            catch (SocketException e)
            {
                // A connection cannot be accepted if, for example, the agent has too many open files. Wait and try
                // again, because other code may close some.
                logger.LogWarning(
                    "a connection to a published port on an IPv6 address could not be accepted; trying again: "
                    + "{Message}",
                    e.Message);
                await Task.Delay(TimeSpan.FromMilliseconds(100));
            }
        }
    }

    // A client with the called address is this machine itself.
    private bool IsAllowed(IPAddress client, IPEndPoint asked) =>
        !(_guarded.Contains(asked.Port) && isContainer(client))
        && (client.Equals(asked.Address) || !Clients.TryGetValue(asked.Port, out var allowed)
            || allowed.Any(block => block.Contains(AddressBlock.Of(client.GetAddressBytes()))));

    private async Task PassOnAsync(Socket client)
    {
        Socket? server = null;
        try
        {
            var asked = FindAsked(client);
            var (port, from) = (asked.Port, ((IPEndPoint)client.RemoteEndPoint!).Address);
            // Check the port. A client may have connected to the agent's own port directly, although only the kernel
            // should redirect connections to it.
            if (!(_ports.Contains(port) || Bound.Contains(asked)) || !IsAllowed(from, asked))
                throw new SocketException((int)SocketError.ConnectionRefused);
            server = await host.RunAsync(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            (client.NoDelay, server.NoDelay) = (true, true);
            // The container is connected only to the agent, so it cannot notice that the client is gone. The agent must
            // notice this by keep-alive packets, and then close the connection.
            client.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            client.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, SilentSeconds);
            server.Bind(new IPEndPoint(RelayedClients.SourceOf(from), 0));
            await server.ConnectAsync(s_published, port, _closing.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The service does not answer. Reset the client's connection, so that the client gets an error, too.
            client.LingerState = new LingerOption(true, 0);
            client.Dispose();
            server?.Dispose();
            return;
        }
        await Relay.RunAsync(client, server, _closing.Token);
    }
}
