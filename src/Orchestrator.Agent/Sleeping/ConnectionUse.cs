using System.Net;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sleeping;

/// <summary>
/// Finds the services that TCP clients use through this node. A connection counts if this node has balanced it, or if
/// one of its containers has opened it. Probes and HTTP routes connect from the node to the replica, so they do not.
/// </summary>
internal sealed class ConnectionUse
{
    private HashSet<TrackedConnection> _before = [];
    private HashSet<uint> _ofCompanions = [];

    /// <summary>Returns the id of the service for each address of a replica.</summary>
    public static ILookup<IPAddress, string> ServicesByAddress(IEnumerable<ServiceEndpoint> services) =>
        (from service in services
         from network in service.Networks
         from backend in network.Backends.Concat(network.Starting)
         let address = IPAddress.TryParse(backend.Address, out var parsed) ? parsed : null
         where address is not null
         select (Address: address, service.ServiceId)).ToLookup(pair => pair.Address, pair => pair.ServiceId);

    /// <summary>Returns the clients by their services, for each connection that was open since the last call.
    /// </summary>
    /// <param name="now">The entries of the kernel's table.</param>
    /// <param name="services">See <see cref="ServicesByAddress"/>.</param>
    /// <param name="containers">The addresses of this node's containers.</param>
    /// <param name="isCompanion">True for a client that keeps the service awake anyway, for as long as it runs.</param>
    public ILookup<string, IPAddress> FindUsed(
        IEnumerable<TrackedConnection> now, ILookup<IPAddress, string> services, IReadOnlySet<IPAddress> containers,
        Func<IPAddress, string, bool>? isCompanion = null)
    {
        var before = _before;
        _before = [.. now];
        // The kernel remembers a connection for longer than its client runs.
        _ofCompanions =
        [
            .. _before.Where(c => _ofCompanions.Contains(c.Id)
                || services[c.AnsweredBy].Any(id => isCompanion?.Invoke(c.Client, id) == true)).Select(c => c.Id),
        ];
        // Replicas that call their own service, as health checks do, are no clients of it.
        return _before.Where(c => (c.IsOpen || !before.Contains(c)) && !_ofCompanions.Contains(c.Id))
            .Where(c => !c.Called.Equals(c.AnsweredBy) || containers.Contains(c.Client))
            .SelectMany(c => services[c.AnsweredBy].Except(services[c.Client]), (c, id) => (Id: id, c.Client))
            .ToLookup(use => use.Id, use => use.Client, StringComparer.Ordinal);
    }
}
