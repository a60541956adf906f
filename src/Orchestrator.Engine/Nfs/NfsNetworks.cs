using System.Net;
using Orchestrator.Engine.Networks;

namespace Orchestrator.Engine.Nfs;

/// <summary>The two networks that carry NFS between nodes, one of them encrypted. All addresses follow from the numbers
/// of nodes. The lower half of a node's /24 is for clients, and the upper half for servers.</summary>
public static class NfsNetworks
{
    /// <summary>The highest last byte of a client's address. The two lowest belong to the node itself.</summary>
    public const int LastClient = 127;

    private const string Prefix = "nfs:";

    // The range is reserved on the internet, so it collides with no network that a machine must reach.
    private const byte FirstByte = 247, Plain = 192, Encrypted = 224;

    public static bool IsOne(string networkId) => networkId.StartsWith(Prefix, StringComparison.Ordinal);

    public static string IdOf(bool isEncrypted) => Prefix + (isEncrypted ? "encrypted" : "plain");

    /// <param name="nodes">The numbers of all nodes.</param>
    public static ClusterNetwork Plan(bool isEncrypted, IEnumerable<int> nodes) => new ClusterNetwork(
        IdOf(isEncrypted), MachineNetwork.Vni - (isEncrypted ? 100_001u : 100_000u),
        new IPNetwork(AddressOf(isEncrypted, 0, 0), 11), Internal: true)
    {
        Encrypted = isEncrypted, Closed = true, VirtualIps = new IPNetwork(AddressOf(isEncrypted, 0, 0), 32),
        Ranges = [.. nodes.Distinct().Select(n => new NodeRange(n, new IPNetwork(AddressOf(isEncrypted, n, 0), 24)))],
    };

    /// <summary>Returns the addresses of a node's clients. Those of the node itself are left out, because programs on
    /// its own network send from them.</summary>
    public static IEnumerable<IPAddress> ClientsOf(bool isEncrypted, int node) =>
        Enumerable.Range(2, LastClient - 1).Select(host => AddressOf(isEncrypted, node, host));

    /// <param name="number">The number of the server on its node, from 1 on.</param>
    public static IPAddress ServerOf(bool isEncrypted, int node, int number) =>
        AddressOf(isEncrypted, node, LastClient + number);

    private static IPAddress AddressOf(bool isEncrypted, int node, int host) =>
        new IPAddress([FirstByte, (byte)((isEncrypted ? Encrypted : Plain) + (node >> 8)), (byte)node, (byte)host]);
}
