using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Networks;

/// <summary>Decides which addresses of a network each node can give to its containers. In a /16 each node has a fixed
/// range. Smaller subnets are divided into shares. Each node has one, because it needs an address there to accept
/// connections to published ports, and gets more for its replicas. If there are more nodes than shares, only nodes with
/// containers have one.</summary>
internal static class NetworkShares
{
    /// <summary>Prepares the address ranges (shares) of a new network. In a subnet smaller than a /16, each node gets
    /// its first share now. If there are too few, nodes get shares on demand, or the network is refused.</summary>
    public static Refusal? Begin(Draft draft, Network network)
    {
        var (subnet, nodes) = (Subnet.Of(network), draft.Nodes.Count());
        var isTooSmall = !subnet.IsWhole && nodes > subnet.ShareCount;
        if (isTooSmall ? NodeNumbers.MayBeMany(draft) : subnet.IsWhole && NodeNumbers.AreMany(draft.Nodes))
            network.OnDemand = true;
        else if (isTooSmall)
            return Refuse.Exhausted($"network {network.Id}: subnet {subnet} has room for {subnet.ShareCount} nodes, and the cluster has {nodes}; choose a larger one");
        else if (!subnet.IsWhole)
            foreach (var node in draft.Nodes)
                Give(draft, network, node);
        return null;
    }

    /// <summary>Updates the shares of all networks after nodes have joined or were removed. Shares of removed nodes
    /// become free, and nodes without a share get one if possible.</summary>
    public static void NodesChanged(Draft draft)
    {
        var (areMany, numbers) = (NodeNumbers.AreMany(draft.Nodes), draft.Nodes.Select(n => n.Number).ToHashSet());
        foreach (var network in draft.Networks.Where(n => areMany || !NetworkRoom.HasRangesForAll(n)).ToList())
        {
            var next = network.Clone();
            next.Shares.Clear();
            next.Shares.AddRange(network.Shares.Where(s => numbers.Contains(s.NodeNumber)));
            if (NetworkRoom.HasRangesForAll(network))
                KeepRanges(draft, next);
            else if (!network.OnDemand)
                GiveToAll(draft, next);
            if (!next.Equals(network))
                draft.Put(next);
        }
    }

    /// <summary>Gives the node another share of a network if its addresses there are not enough for the replica that
    /// was just placed on it.</summary>
    public static void Placed(Draft draft, Replica replica)
    {
        if (draft.Node(replica.NodeId) is not { } node)
            return;
        foreach (var network in NetworksOf(draft, replica))
            if (NetworkRoom.NeedsShare(network, node, draft.ReplicasOn(node.Id)))
                PutWithShare(draft, network, node);
    }

    /// <summary>Gives the node an address range (share) for containers that users run there by hand. The agent asks for
    /// it, because the state does not list these containers. If there is no free share, nothing happens.</summary>
    public static Refusal? Give(Draft draft, GiveShare give)
    {
        if (draft.Network(give.NetworkId) is not { } network || draft.Node(give.NodeId) is not { } node)
            return null;
        if (!Subnet.Of(network).IsWhole || NetworkRoom.NeedsShare(network, node, draft.ReplicasOn(node.Id)))
            PutWithShare(draft, network, node);
        return null;
    }

    /// <summary>Takes back the shares (address ranges) that nodes do not need, if the network has no free share left
    /// for other nodes. It is called when a replica has changed.</summary>
    public static void Observed(Draft draft, Replica replica)
    {
        foreach (var network in NetworksOf(draft, replica)
            .Where(n => !n.OnDemand && n.Shares.Count == Subnet.Of(n).ShareCount))
        {
            var spare = NetworkRoom.Spare(network, draft.Nodes, draft.ReplicasOn).ToList();
            if (spare.Count == 0)
                continue;
            var next = network.Clone();
            foreach (var share in spare)
                next.Shares.Remove(share);
            draft.Put(next);
        }
    }

    /// <summary>Changes a /16 from fixed ranges to shares, which nodes get when they need addresses. A node with a
    /// number above 255 needs this, because no fixed range is left for it. The other nodes keep their ranges as
    /// shares.</summary>
    private static void KeepRanges(Draft draft, Network network)
    {
        var subnet = Subnet.Of(network);
        network.OnDemand = true;
        network.Shares.AddRange(draft.Nodes.Where(n => n.Number < subnet.FirstShare + subnet.ShareCount)
            .Select(n => new NetworkShare { Number = n.Number, NodeNumber = n.Number }));
    }

    private static void GiveToAll(Draft draft, Network network)
    {
        foreach (var node in draft.Nodes.Where(n => network.Shares.All(s => s.NodeNumber != n.Number)))
            if (!Give(draft, network, node))
                network.OnDemand = NodeNumbers.MayBeMany(draft);
    }

    // Returns the networks of the replica whose address ranges are given to nodes as shares. In the others, each node
    // has a fixed range, so there is nothing to give or to take back.
    private static List<Network> NetworksOf(Draft draft, Replica replica) =>
        [
            .. NetworkNames.IdsOf(replica.Stack, replica.Spec).Select(draft.Network).OfType<Network>()
                .Where(n => n.OnDemand || n.Shares.Count > 0),
        ];

    private static void PutWithShare(Draft draft, Network network, Node node)
    {
        var next = network.Clone();
        if (Give(draft, next, node))
            draft.Put(next);
    }

    private static bool Give(Draft draft, Network network, Node node)
    {
        var number = FreeShare(network, node, ChosenAddress.AmongNodes(draft, network))
            ?? ReleasedShare(draft, network);
        if (number is { } free)
            network.Shares.Add(new NetworkShare { Number = free, NodeNumber = node.Number });
        return number is not null;
    }

    // Returns a free share for the node. It prefers a share without addresses that users chose for services. Agents of
    // the first release would give such an address to a container, too. A share whose first address was chosen is never
    // used, because the node may need that address itself.
    private static int? FreeShare(Network network, Node node, IReadOnlySet<string> chosen)
    {
        var subnet = Subnet.Of(network);
        var isTaken = new bool[subnet.FirstShare + subnet.ShareCount];
        foreach (var share in network.Shares)
            if ((uint)share.Number < isTaken.Length)
                isTaken[share.Number] = true;
        var free = Enumerable.Range(subnet.FirstShare, subnet.ShareCount)
            .Where(n => !isTaken[n] && (chosen.Count == 0 || !chosen.Contains(subnet.ShareStart(n)))).ToList();
        if (chosen.Count > 0 && free.FindAll(n => chosen.All(a => subnet.ShareOf(a) != n)) is [_, ..] untouched)
            free = untouched;
        if (free.Count == 0)
            return null;
        return subnet.IsWhole && free.Contains(node.Number) ? node.Number : free[0];
    }

    /// <summary>Takes a share (address range) from a node that has no containers in the network, so that another node
    /// can have it. Returns null if there is no such share.</summary>
    private static int? ReleasedShare(Draft draft, Network network)
    {
        if (!network.OnDemand)
            return null;
        var spare = NetworkRoom.Spare(network, draft.Nodes, draft.ReplicasOn).FirstOrDefault();
        if (spare is null)
            return null;
        network.Shares.Remove(spare);
        return spare.Number;
    }
}
