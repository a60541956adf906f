using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Networks;

/// <summary>
/// Lists networks with their use and their services, and creates and removes networks that belong to no stack.
/// </summary>
internal sealed class NetworkCalls(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public ListNetworksResponse List(ClusterState state, string name)
    {
        if (name.Length > 0 && !state.Networks.ContainsKey(name))
            throw Refusals.NotFound($"network {name}: there is no such network; there are: {(state.Networks.IsEmpty ? "none" : string.Join(", ", state.Networks.Keys))}");
        // The list of containers is read only once, because it may change at any time. Otherwise the answer could count
        // a container of a network without listing its name.
        var guests = Guests;
        var used = state.Nodes.Keys.SelectMany(id => state.ReplicasOn(id).All.Values).Where(r => r.IsLive())
            .SelectMany(r => NetworkNames.IdsOf(r.Stack, r.Spec).Select(network => (network, r.NodeId)))
            .Concat(guests.Select(g => (g.Guest.NetworkId, g.NodeId))).CountBy(u => u).ToDictionary();
        var found = state.Networks.Values.Where(n => name.Length == 0 || n.Id == name);
        return new ListNetworksResponse
        {
            Networks = { found.Select(n => StatusOf(state, n, used, NamesOf(guests, state, n.Id))) },
        };
    }

    public async Task<CreateNetworkResponse> CreateAsync(
        CreateNetworkRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.Network is not { } network)
            throw Refusals.Invalid("network: it needs a name");
        await ProposeAsync(new Operation { CreateNetwork = network }, request.RequestId, caller, cancellation);
        return new CreateNetworkResponse { Network = store.State.Networks.GetValueOrDefault(network.Name) };
    }

    public async Task<RemoveNetworkResponse> RemoveAsync(
        RemoveNetworkRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        // The state knows only the containers of services. Containers that users started by hand are known from the
        // reports of agents.
        if (NamesOf(Guests, store.State, request.Name) is { Count: > 0 } guests)
            throw Refusals.Precondition($"network {request.Name}: {string.Join(", ", guests)} {(guests.Count == 1 ? "is" : "are")} on it; "
                + "run orc network disconnect or orc rm there to remove them");
        var remove = new Operation { RemoveNetwork = new RemoveNetwork { Name = request.Name } };
        await ProposeAsync(remove, request.RequestId, caller, cancellation);
        return new RemoveNetworkResponse();
    }

    private async Task ProposeAsync(
        Operation operation, string requestId, Caller caller, CancellationToken cancellation)
    {
        if ((await proposals.ProposeAsync(operation, requestId, caller.Actor, cancellation)).Refusal is { } refusal)
            throw Refusals.Of(refusal);
    }

    // Returns the containers that users started by hand. Only the leader has sessions with agents, so a follower that
    // answers from its own state knows no such containers.
    private IReadOnlyList<(string NodeId, Guest Guest)> Guests => leader.Current?.Sessions.Guests() ?? [];

    private static List<string> NamesOf(
        IReadOnlyList<(string NodeId, Guest Guest)> guests, ClusterState state, string network) =>
    [
        .. from guest in guests
        where guest.Guest.NetworkId == network
        select $"container {guest.Guest.Container} on {state.Nodes.GetValueOrDefault(guest.NodeId)?.Hostname ?? guest.NodeId}",
    ];

    private static NetworkStatus StatusOf(ClusterState state, Network network, Dictionary<(string Network, string Node), int> used, IEnumerable<string> guests)
    {
        var subnet = Subnet.Of(network);
        var status = new NetworkStatus
        {
            Network = network,
            VirtualIpsUsed = state.Services.Values.Count(s => s.VirtualIps.ContainsKey(network.Id)),
            VirtualIps = subnet.VirtualIpCount,
            BlocksUsed = subnet.IsWhole && !network.OnDemand ? state.Nodes.Count : network.Shares.Count,
            Blocks = subnet.ShareCount,
        };
        status.UsedBy.AddRange(NetworkUsers.Of(state, network).Select(s => $"service {s.Id}").Concat(guests));
        foreach (var node in state.Nodes.Values.OrderBy(n => n.Hostname, StringComparer.Ordinal))
            status.Nodes.Add(new NodeAddresses
            {
                NodeId = node.Id,
                Hostname = node.Hostname,
                Used = used.GetValueOrDefault((network.Id, node.Id)),
                Addresses = NetworkRoom.AddressesOf(network, node.Number),
            });
        return status;
    }
}
