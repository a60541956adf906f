using Orchestrator.Model.State;

namespace Orchestrator.Model.Servers;

/// <summary>Allows a change of the setting wireguard only if that cuts no worker off.</summary>
internal static class WireGuardSetting
{
    public static string? Obstacle(IEnumerable<Node> nodes, bool isOn) =>
        nodes.Select(node => isOn ? ObstacleToOn(node) : ObstacleToOff(node)).FirstOrDefault(text => text is not null);

    private static string? ObstacleToOn(Node node) => node.Description switch
    {
        { KnowsWireguard: false } => $"node {node.Hostname} runs an earlier release; upgrade or remove it first",
        { WireguardKey.Length: 0 } => $"node {node.Hostname} has no WireGuard; {WorkerPaths.GetWireGuard}",
        _ => null,
    };

    private static string? ObstacleToOff(Node node) => node.Description.OutboundOnly
        ? $"node {node.Hostname} is outbound-only, so only WireGuard reaches it; remove it first" : null;
}
