namespace Orchestrator.Linux.Netlink;

/// <summary>A WireGuard device. <c>Key</c> is its public key in base64, or null if it has no key yet.</summary>
public sealed record WireGuardDevice(string? Key, IReadOnlyList<WireGuardPeer> Peers);
