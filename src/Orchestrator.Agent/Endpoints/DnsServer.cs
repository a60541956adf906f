using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// Answers queries for services inside each container's network namespace, and forwards other queries to the machine's
/// own name servers. It also listens on the gateway of each network, because containers that an earlier release created
/// send their queries there.
/// </summary>
public sealed class DnsServer : IAsyncDisposable
{
    private const int Port = 53;

    private readonly NodeNetworks _networks;
    private readonly NetnsThread _host;
    private readonly ILogger<DnsServer> _logger;
    private readonly Upstreams _upstreams;
    private readonly Dictionary<IPAddress, DnsListener> _listeners = [];
    private readonly HashSet<IPAddress> _refused = [];
    private readonly ConcurrentDictionary<string, Attachment> _containers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DnsForwarder> _forwarders = [];
    private readonly Dictionary<string, DnsListener> _inside = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<IPAddress, IReadOnlyList<IPAddress>> _servers = [];
    private readonly ConcurrentDictionary<IPAddress, string> _stacks = [];
    private readonly ConcurrentDictionary<IPAddress, AskingReplica> _replicas = [];
    private readonly ConcurrentDictionary<IPAddress, IReadOnlyDictionary<string, string>> _links = [];
    private readonly SemaphoreSlim _updating = new(1);
    private readonly DnsZone _zone = new([]);

    public DnsServer(NodeNetworks networks, NetnsThread host, ILogger<DnsServer> logger, string resolvConf = "/etc/resolv.conf")
    {
        _networks = networks;
        _host = host;
        _logger = logger;
        _upstreams = new Upstreams(resolvConf, host, address => networks.Networks.Any(n => n.Gateway.Equals(address)));
    }

    /// <summary>The thread in the machine's network namespace.</summary>
    internal NetnsThread Host => _host;

    /// <summary>Applies changes of services. Then it opens missing sockets: on the gateway of each network of this
    /// node, and in each container that was registered by <see cref="Serve"/>. It logs failures and tries again at the
    /// next update.</summary>
    /// <param name="services">The changed services by id. Null means that the service was removed.</param>
    /// <param name="whole">If true, services that are not listed were removed, too.</param>
    /// <param name="cancellationToken">Ends the wait for an earlier update.</param>
    public async Task UpdateAsync(IReadOnlyDictionary<string, ServiceEndpoint?> services, bool whole = false, CancellationToken cancellationToken = default)
    {
        await _updating.WaitAsync(cancellationToken);
        try
        {
            foreach (var gone in whole ? _zone.Services.Where(id => !services.ContainsKey(id)).ToArray() : [])
                _zone.Put(gone, null);
            foreach (var (id, service) in services)
                _zone.Put(id, service);
            var gateways = _networks.Networks.Select(n => n.Gateway).ToHashSet();
            foreach (var gone in _listeners.Keys.Except(gateways).ToArray())
                await CloseAsync(gone);
            foreach (var gateway in gateways.Except(_listeners.Keys).ToArray())
                await OpenAsync(gateway);
            foreach (var container in _containers.Values.Where(c => !_inside.ContainsKey(c.ContainerId)))
                await OpenAsync(container);
        }
        finally
        {
            _updating.Release();
        }
    }

    /// <summary>
    /// Registers a container. The container can look up names after the next call of <see cref="UpdateAsync"/>.
    /// A <paramref name="forwarder"/> gets its questions for outside names.
    /// </summary>
    public void Serve(Attachment container, DnsForwarder? forwarder = null)
    {
        if (forwarder is not null)
            _forwarders[container.ContainerId] = forwarder;
        if (container.DnsServer is not null)
            _containers[container.ContainerId] = container;
    }

    /// <summary>Closes the agent's DNS sockets in the container's network namespace. The kernel cannot remove the
    /// namespace while they are open.</summary>
    public async Task LeaveAsync(string containerId)
    {
        if (!_containers.TryRemove(containerId, out _))
            return;
        await _updating.WaitAsync();
        try
        {
            _forwarders.TryRemove(containerId, out _);
            if (_inside.Remove(containerId, out var listener))
                await listener.DisposeAsync();
        }
        finally
        {
            _updating.Release();
        }
    }

    /// <summary>Sets the name servers for one container. For names that the cluster does not know, the DNS server asks
    /// them instead of the machine's own name servers.</summary>
    public void SetServers(IPAddress asker, IReadOnlyList<IPAddress> servers) => _servers[asker] = servers;

    /// <summary>
    /// Sets the stack of the container with this address. If services of several stacks have the same name, the
    /// container gets the service of its own stack.
    /// </summary>
    public void SetStack(IPAddress asker, string stack) => _stacks[asker] = stack;

    /// <summary>Sets the replica with this address, so that the name of its own service can lead to itself.</summary>
    public void SetReplica(IPAddress asker, AskingReplica replica) => _replicas[asker] = replica;

    /// <inheritdoc cref="DnsAsker.Links"/>
    public void SetLinks(IPAddress asker, IReadOnlyDictionary<string, string> links) => _links[asker] = links;

    public void Forget(IPAddress asker)
    {
        _links.TryRemove(asker, out _);
        _replicas.TryRemove(asker, out _);
        _servers.TryRemove(asker, out _);
        _stacks.TryRemove(asker, out _);
    }

    public async ValueTask DisposeAsync()
    {
        await _updating.WaitAsync();
        foreach (var gateway in _listeners.Keys.ToArray())
            await CloseAsync(gateway);
        foreach (var listener in _inside.Values)
            await listener.DisposeAsync();
        _inside.Clear();
        _updating.Release();
    }

    private async Task OpenAsync(IPAddress gateway)
    {
        var listener = new DnsListener(
            new(gateway, Port),
            (asker, packet, tcp, closing) => AnswerAsync(gateway, asker, packet, tcp, null, closing), _logger);
        try
        {
            await _host.RunAsync(listener.Open);
            _listeners[gateway] = listener;
            _refused.Remove(gateway);
        }
        catch (SocketException e)
        {
            if (_refused.Add(gateway))
                _logger.LogWarning(
                    "The DNS server cannot listen on {Gateway}, port 53: {Error}. Containers that an earlier version "
                    + "of orcd started cannot look up names; restart them",
                    gateway, e.Message);
            await listener.DisposeAsync();
        }
    }

    private async Task OpenAsync(Attachment container)
    {
        // The forwarder belongs to the socket, so it also gets the last questions of a container that is leaving.
        var forwarder = _forwarders.GetValueOrDefault(container.ContainerId);
        var listener = new DnsListener(
            new(Attachment.InnerDnsServer, 0),
            (_, packet, tcp, closing) =>
            {
                // The container may have left its first network since, and another one may have that address.
                var now = _containers.GetValueOrDefault(container.ContainerId, container);
                return AnswerAsync(now.Gateway!, now.Addresses.Values.First(), packet, tcp, forwarder, closing);
            }, _logger);
        try
        {
            await Task.Run(() => ContainerListener.Open(listener, container.NetnsPath));
            _inside[container.ContainerId] = listener;
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            _logger.LogError(
                "Container {Container} cannot look up names, because its DNS server could not be started: {Error}",
                container.ContainerId, e.Message);
            await listener.DisposeAsync();
        }
    }

    private async Task CloseAsync(IPAddress gateway)
    {
        await _listeners[gateway].DisposeAsync();
        _listeners.Remove(gateway);
    }

    private async Task<byte[]?> AnswerAsync(
        IPAddress gateway, IPAddress asker, byte[] packet, bool tcp, DnsForwarder? forwarder,
        CancellationToken cancellationToken)
    {
        switch (DnsResolver.Decide(_zone, Asker(gateway, asker), packet, tcp ? ushort.MaxValue : null))
        {
            case DnsDecision.Reply reply:
                return reply.Message;
            case DnsDecision.Forward forward:
                Task<byte[]> AskAsync(byte[] sent) =>
                    _upstreams.AskAsync(forward.Query, sent, tcp, _servers.GetValueOrDefault(asker), cancellationToken);
                return await (forwarder is null ? AskAsync(packet) : forwarder(forward.Query, AskAsync));
            default:
                return null;
        }
    }

    /// <summary>Returns what a client may look up. A container may look up the names of all its networks. Any other
    /// client, such as a program of this machine, sends its query to the gateway of a network. It may look up only the
    /// names of that network.</summary>
    private DnsAsker Asker(IPAddress gateway, IPAddress asker)
    {
        var networks = _networks.Networks;
        var ids = _networks.NetworksOf(asker) ?? [.. networks.Where(n => n.Gateway.Equals(gateway)).Select(n => n.Network.Id)];
        var mayLeave = networks.Any(n => n.Network is { Internal: false, Closed: false } && ids.Contains(n.Network.Id));
        return new DnsAsker(ids, mayLeave, _stacks.GetValueOrDefault(asker, ""))
        {
            Ipv6 = _networks.Ipv6, Replica = _replicas.GetValueOrDefault(asker),
            Links = _links.GetValueOrDefault(asker),
        };
    }
}
