using Orchestrator.Model.State;

namespace Orchestrator.Model.Networks;

/// <summary>Puts the traffic between workers into WireGuard as soon as it would cross the internet.</summary>
public static class PublicTraffic
{
    public const string Decline = "orc cluster set wireguard=off";

    public static bool CrossesInternet(IReadOnlyCollection<NodeDescription?> machines) => machines.Count > 1
        && machines.Any(machine => machine is not null
            && WorkerPaths.IsPublic(machine.DataAddress.Length > 0 ? machine.DataAddress : machine.Address));

    /// <summary>True if the traffic crosses the internet as it is, and no owner has chosen that.</summary>
    public static bool IsExposed(ClusterState state) =>
        MaySwitch(state) && CrossesInternet([.. state.Nodes.Values.Select(node => node.Description)]);

    /// <summary>Returns whether this registration turns WireGuard on.</summary>
    public static bool TurnsOn(ClusterState state, Register register) =>
        NeedsTunnel(state, register) && FindUnable(state, register) is null;

    /// <summary>Returns why a new worker may not join, or null. A member is never refused, because it has replicas.
    /// </summary>
    public static string? FindObstacle(ClusterState state, Register register) =>
        !state.Nodes.ContainsKey(register.NodeId) && NeedsTunnel(state, register)
        && FindUnable(state, register) is { } hostname
            ? $"traffic between the workers would use public addresses, and node {hostname} has no WireGuard "
                + $"for that; {WorkerPaths.GetWireGuard}; if the network is private, run `{Decline}`"
            : null;

    private static bool MaySwitch(ClusterState state) =>
        state.Cluster is { Wireguard: false, DeclinesWireguard: false };

    // The restart of an agent changes nothing, because a firewall may be closed for WireGuard, and nobody is watching.
    private static bool NeedsTunnel(ClusterState state, Register register) => MaySwitch(state)
        && !(state.Nodes.ContainsKey(register.NodeId) && IsExposed(state))
        && CrossesInternet([.. MachinesAfter(state, register).Select(each => each.Machine)]);

    private static string? FindUnable(ClusterState state, Register register) => MachinesAfter(state, register)
        .Where(each => each.Machine is not { KnowsWireguard: true, WireguardKey.Length: > 0 })
        .Select(each => each.Hostname).FirstOrDefault();

    private static IEnumerable<(string Hostname, NodeDescription? Machine)> MachinesAfter(
        ClusterState state, Register register) =>
    [
        (register.Hostname, register.Description),
        .. state.Nodes.Values.Where(node => node.Id != register.NodeId).Select(n => (n.Hostname, n.Description)),
    ];
}
