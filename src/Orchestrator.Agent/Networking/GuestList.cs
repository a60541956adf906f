using System.Collections.Concurrent;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// The guests of this node and their DNS names. Guests are containers that a user started with `orc run`, and that the
/// cluster does not manage.
/// </summary>
internal sealed class GuestList
{
    private readonly ConcurrentDictionary<string, ServiceEndpoint> _guests = new(StringComparer.Ordinal);

    public IEnumerable<string> Ids => _guests.Keys;

    /// <summary>Returns the names under which DNS finds a container that a user started with `orc run`. Returns null
    /// for all other containers.</summary>
    public ServiceEndpoint? Find(string id) => _guests.GetValueOrDefault(id);

    public void Put(Attachment attachment, LocalRecord container)
    {
        var endpoint = new ServiceEndpoint
        {
            ServiceId = attachment.ContainerId, Name = container.Name, Stack = MachineNetwork.Id,
        };
        foreach (var (network, address) in attachment.Addresses)
            endpoint.Networks.Add(new EndpointNetwork
            {
                NetworkId = network, VirtualIp = address.ToString(),
                Aliases = { LocalNetworks.AliasesOf(container, network) },
            });
        _guests[attachment.ContainerId] = endpoint;
    }

    public bool Remove(string id) => _guests.TryRemove(id, out _);

    /// <summary>
    /// Lists the containers of `orc run` that use networks of the cluster. The agent reports them, because the servers
    /// must not remove a network that is in use.
    /// </summary>
    public IEnumerable<Guest> OnClusterNetworks() =>
        from guest in _guests.Values.OrderBy(e => e.Name, StringComparer.Ordinal)
        from network in guest.Networks
        where network.NetworkId != MachineNetwork.Id && !BridgeNetworks.IsKey(network.NetworkId)
        select new Guest { NetworkId = network.NetworkId, Container = guest.Name };
}
