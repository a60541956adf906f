using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Networks;
using Orchestrator.Model.State;
using static Orchestrator.Model.Doctor.MachineChecks;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds the reason why the containers' traffic from some workers does not arrive at another.</summary>
internal static class PathChecks
{
    private const string WireGuard = "UDP 4788";

    public static IEnumerable<Finding> Of(IReadOnlyList<ExaminedNode> nodes)
    {
        var examined = nodes.Where(node => node.Facts?.Machine is not null).ToList();
        var usable = examined.FindAll(node => !Unusable(node).Any());
        return examined.SelectMany(to => ClusterChecks.On(
            to.Hostname, Unusable(to).Any() ? Unusable(to) : Towards(to, usable.FindAll(from => from != to))));
    }

    public static IEnumerable<Finding> OfExposure(ClusterState state)
    {
        if (PublicTraffic.IsExposed(state))
            yield return Finding(
                "encryption", "traffic between workers uses public addresses unencrypted",
                $"allow {WireGuard} between them, and run `{WorkerPaths.TurnOn}`; if their network is private, run "
                + $"`{PublicTraffic.Decline}`");
    }

    private static IEnumerable<Finding> Unusable(ExaminedNode node)
    {
        if (node is { IsInTunnel: true, Description.WireguardKey.Length: 0 })
            yield return Finding(
                "wireguard", "the machine has no WireGuard, so it runs no replicas", WorkerPaths.GetWireGuard);
        if (node is { IsInTunnel: false, Description.OutboundOnly: true })
            yield return Finding(
                "wireguard", "the node is outbound-only, so it runs no replicas without WireGuard", WorkerPaths.TurnOn);
    }

    private static IEnumerable<Finding> Towards(ExaminedNode to, List<ExaminedNode> others)
    {
        var heard = to.Facts!.Heard.ToDictionary(each => each.NodeId, StringComparer.Ordinal);
        var unheard = others.Where(other => !heard.ContainsKey(other.Id))
            .ToLookup(from => from.Description.OutboundOnly && to.Description.OutboundOnly);
        var (direct, relayed) = (unheard[false].ToList(), unheard[true].ToList());
        if (TranslatedAddress(to, others) is { } seen)
            yield return BehindNat(to, seen);
        else if (direct.Count > 0)
            yield return to.IsInTunnel ? TunnelIsClosed(to, direct, others) : VxlanIsClosed(to, direct, others);
        if (relayed.Count > 0)
            yield return NotRelayed(Names(relayed, others), others.Find(other => other.IsRelay));
        if (others.FindAll(other => heard.GetValueOrDefault(other.Id) is { Whole: false }) is [_, ..] cut)
            yield return TooLarge(Names(cut, others), cut.Select(other => heard[other.Id].WholeBytes));
    }

    private static Finding BehindNat(ExaminedNode node, string seen) => Finding(
        "nat",
        $"this node is behind NAT: it advertises {node.Address}, but its packets arrive from {seen}, so containers on "
        + "other nodes cannot reach those here",
        (node.IsInTunnel ? "" : $"run `{WorkerPaths.TurnOn}`, and ")
        + $"add the machine again with --outbound-only, or with --advertise {seen}, if {WireGuard} of that address "
        + "leads to it");

    // VXLAN is not encrypted, so nobody should open it between public addresses.
    private static Finding VxlanIsClosed(ExaminedNode to, List<ExaminedNode> from, List<ExaminedNode> all)
    {
        var vxlan = $"UDP {(to.DataPort == 0 ? ClusterPorts.Vxlan : to.DataPort)}";
        return Finding(
            "vxlan",
            $"{vxlan} does not arrive from {Names(from, all)}, so containers there cannot reach containers on this "
            + "node",
            from.Append(to).Any(node => WorkerPaths.IsPublic(node.Address))
                ? $"these machines share no private network, so run `{WorkerPaths.TurnOn}`, and allow {WireGuard}"
                : $"allow {vxlan} to {to.Address} in the firewalls of both machines and between them (security "
                    + "groups)");
    }

    private static Finding TunnelIsClosed(ExaminedNode to, List<ExaminedNode> from, List<ExaminedNode> all) => Finding(
        "wireguard",
        $"nothing arrives through WireGuard from {Names(from, all)}, so containers there cannot reach containers on "
        + "this node",
        (to.Description.OutboundOnly ? $"let UDP leave this machine's network, allow {WireGuard} from anywhere there"
            : $"allow {WireGuard} to {to.Address} in all firewalls (security groups)")
        + ", and allow all input on the interface orc-wg; a machine behind NAT needs --outbound-only");

    private static Finding NotRelayed(string from, ExaminedNode? relay) => relay is null
        ? Finding(
            "wireguard", $"nothing arrives from {from}, because outbound-only workers need a relay, and there is none",
            $"add a worker whose port {WireGuard} both can reach")
        : Finding(
            "wireguard", $"nothing arrives from {from}, whose packets the relay {relay.Hostname} should forward",
            $"on {relay.Hostname}, allow {WireGuard} from anywhere, and forwarding from and to the interface orc-wg");

    private static Finding TooLarge(string from, IEnumerable<int> sizes) => Finding(
        "mtu",
        $"small packets arrive from {from}, but large ones ({string.Join(" or ", sizes.Distinct())} bytes) do not, so "
        + "large transfers between containers hang",
        "on all nodes, set the MTU of the interface to one that the network between them supports (ip link set dev "
        + "NAME mtu N), and restart the agents");

    private static string? TranslatedAddress(ExaminedNode node, IEnumerable<ExaminedNode> others) =>
        node.Description.OutboundOnly ? null
        : others.SelectMany(other => other.Facts!.Heard).Where(heard => heard.NodeId == node.Id)
            .Select(heard => heard.FromAddress)
            .FirstOrDefault(seen => seen.Length > 0 && seen != node.Address && !node.OwnAddresses.Contains(seen));

    private static string Names(List<ExaminedNode> some, List<ExaminedNode> all) =>
        some.Count == all.Count && all.Count > 1 ? "any other node" : string.Join(", ", some.Select(n => n.Hostname));
}
