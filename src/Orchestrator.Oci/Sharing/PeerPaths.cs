namespace Orchestrator.Oci.Sharing;

/// <summary>The addresses at which nodes read blobs of each other.</summary>
public static class PeerPaths
{
    /// <summary>The path of all blobs. The digest of a blob follows.</summary>
    public const string Blobs = "/nodes/v1/blobs/";

    /// <summary>The path of the lists of chunks. The digest of a blob follows, and its ticket is valid here,
    /// too.</summary>
    public const string Chunks = "/nodes/v1/chunks/";

    /// <summary>A request for this path upgrades the connection to a tunnel, which ends at the agent's socket
    /// <see cref="TunnelSocket"/>. Standbys get their snapshots through it.</summary>
    public const string Tunnel = "/nodes/v1/standbys", TunnelProtocol = "orchestrator", TunnelSocket = "copies.sock";

    /// <summary>A ticket for this digest opens the tunnel. No blob has it.</summary>
    public static Digest TunnelDigest { get; } = Digest.Parse("sha256:" + new string('0', 64));

    /// <summary>With this header and <see cref="WaitValue"/>, a reader asks the node to wait until it has or receives
    /// the blob. Otherwise, the node reports a missing blob at once.</summary>
    public const string WaitHeader = "Prefer", WaitValue = "wait=10";
}
