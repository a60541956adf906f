using System.Net;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Routes;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Routes;

namespace Orchestrator.Agent.Networking;

/// <summary>Applies changes of services and containers to all parts that lead clients to them. These are the nftables
/// table, the DNS server, the HTTP routes, and the ports on IPv6 addresses.</summary>
internal sealed class EndpointPublisher(
    AssignedNetworks assigned, NodeContainers containers, GuestList guests, NodeNetworks networks, EndpointTable table,
    DnsServer dns, Ingress http, Ipv6Ports ipv6) : IDisposable
{
    private readonly SemaphoreSlim _one = new(1, 1);
    private readonly PublishedPorts _ports = new(table, ipv6, () => networks.Networks.Select(n => n.Gateway));
    private volatile IReadOnlySet<string> _avoided = new HashSet<string>();

    /// <summary>Messages about the published ports and routes that do not work on this node, with the reason.</summary>
    public IReadOnlyList<string> Troubles => [.. http.Troubles, .. _ports.Troubles];

    /// <summary>Ports that programs of this machine listen on.</summary>
    public ProgramPorts Programs => _ports.Programs;

    /// <summary>Returns the TCP ports at which this node serves HTTP routes now.</summary>
    public IReadOnlyList<int> FindRoutePorts() =>
        [.. new int[] { HttpRoutes.Port, HttpRoutes.TlsPort }.Where(port => http.IsOpen(udp: false, port))];

    /// <param name="whole">If true, everything is published, not only the listed services and containers.</param>
    /// <param name="services">Ids of services that changed.</param>
    /// <param name="changed">Ids of containers of this node that changed.</param>
    public async Task PublishAsync(
        bool whole, IReadOnlyCollection<string> services, IReadOnlyCollection<string> changed)
    {
        await _one.WaitAsync();
        try
        {
            var change = new EndpointChange { Whole = whole, ClusterPorts = assigned.ClusterPorts };
            foreach (var id in whole ? assigned.Endpoints.Select(e => e.ServiceId) : services)
                change.Services[id] = assigned.Find(id) is { } endpoint ? WithUsable(endpoint) : null;
            foreach (var id in whole ? containers.All.Select(c => c.Key) : changed)
                change.Containers[id] = containers.Find(id);
            await ApplyAsync(change);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <inheritdoc cref="SilentPeers.Avoid"/>
    public Task AvoidAsync(IReadOnlySet<string> nodeIds)
    {
        _avoided = nodeIds;
        return PublishAsync(whole: false, [.. assigned.Endpoints.Select(endpoint => endpoint.ServiceId)], []);
    }

    /// <summary>Checks whether programs of this machine have begun or ended to listen on a published port.</summary>
    public async Task LookAtProgramsAsync(CancellationToken cancellationToken)
    {
        await _one.WaitAsync(cancellationToken);
        try
        {
            await _ports.LookAsync();
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Returns whether a service, a replica or another container already publishes the port on this
    /// node.</summary>
    public bool IsPublished(Protocol protocol, string hostIp, int port, string except)
    {
        var balanced = assigned.Endpoints.SelectMany(e => e.Ports).Where(p => p.Mode == PortMode.Ingress);
        if (balanced.Any(p => p.Published == port && p.Protocol == protocol))
            return true;
        var address = Ipv6Ports.ToIpv4(hostIp.Length == 0 ? null : IPAddress.Parse(hostIp));
        return containers.All.Where(c => c.Key != except).SelectMany(c => c.Value.Ports)
            .Where(p => p.Protocol == protocol && p.Published == port)
            .Any(p => address is null || p.HostAddress is null || address.Equals(Ipv6Ports.ToIpv4(p.HostAddress)));
    }

    /// <summary>Returns an error message if the replica publishes a port on which a program of this machine listens.
    /// Returns null if all its ports are free.</summary>
    public string? TakenPortOf(Assignment replica) => replica.Spec.Ports.Where(p => p.Mode == PortMode.Host)
        .Select(p => TakenPorts.Trouble($"{replica.Stack}/{replica.Service}", p, Programs.Ports))
        .FirstOrDefault(t => t is not null);

    public void Dispose() => _one.Dispose();

    private ServiceEndpoint WithUsable(ServiceEndpoint endpoint) =>
        SilentPeers.Avoid(containers.WithoutEnded(SleepingBackends.Remove(endpoint)), _avoided);

    private async Task ApplyAsync(EndpointChange change)
    {
        try
        {
            await table.ApplyAsync(change);
        }
        finally
        {
            // Update DNS and HTTP routes even if the kernel refused the change of the nftables table. The next change
            // of that table includes the refused one, but DNS and the routes get each change only once.
            await UpdateNamesAsync(change);
            await UpdateRoutesAsync();
            await _ports.UpdateAsync(assigned.ClusterPorts, Published());
        }
    }

    private Task UpdateNamesAsync(EndpointChange change)
    {
        var names = new Dictionary<string, ServiceEndpoint?>(change.Services, StringComparer.Ordinal);
        foreach (var id in change.Whole ? guests.Ids : change.Containers.Keys)
            names[id] = guests.Find(id);
        return dns.UpdateAsync(names, change.Whole);
    }

    private Task UpdateRoutesAsync()
    {
        var published = containers.All.SelectMany(c => c.Value.Ports)
            .Where(p => p.Protocol == Protocol.Tcp).Select(p => p.Published);
        return http.UpdateAsync(
            [.. AuthServices.WithRouted(assigned.Endpoints).Select(WithUsable)],
            [.. networks.Networks.OrderBy(n => n.Network.Internal).Select(n => n.Network.Id)], published,
            IsPublished(Protocol.Udp, "", HttpRoutes.TlsPort, ""));
    }

    private IReadOnlyList<PublishedPort> Published() =>
    [
        .. from endpoint in assigned.Endpoints
            from port in endpoint.Ports
            where port is { Mode: PortMode.Ingress, Published: > 0 }
            select new PublishedPort(endpoint.ServiceId, port, endpoint.Guarded, PortGuards.ClientsOf(port)),
        .. from container in containers.All
            from port in container.Value.Ports
            let owner = guests.Find(container.Key) is { } guest ? $"container {guest.Name}" : container.Value.ServiceId
            select new PublishedPort(
                owner, new() { Protocol = port.Protocol, Published = port.Published, HostIp = $"{port.HostAddress}" },
                container.Value.IsGuarded, port.Clients),
    ];
}
