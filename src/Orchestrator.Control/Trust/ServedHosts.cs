using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Trust;

/// <summary>
/// Finds the names and addresses for the certificate with which a node serves the cluster's registry.
/// </summary>
internal static class ServedHosts
{
    private static readonly string[] s_local = ["localhost", "127.0.0.1", "::1"];

    /// <summary>
    /// Returns the names and addresses that the node reported, without those that other nodes reported, too. Otherwise
    /// a node could pretend to be another one.
    /// </summary>
    public static IReadOnlyList<string> Of(ClusterState state, Node node)
    {
        var others = state.Nodes.Values.Where(n => n.Id != node.Id).SelectMany(RegistryNames.HostsOf)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. RegistryNames.HostsOf(node).Where(host => IsHost(host) && !others.Contains(host)).Union(s_local)];
    }

    private static bool IsHost(string host) =>
        Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4 or UriHostNameType.IPv6;
}
