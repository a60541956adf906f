using System.Globalization;
using System.Text;

namespace Orchestrator.Engine.Nfs;

/// <summary>Writes what the kernel must know to serve one directory. The lines of its caches are those that
/// <c>rpc.mountd</c> would answer, so no such program is needed.</summary>
public static class NfsExport
{
    private const string Domain = "nodes", Table = "inet orchestrator_nfs";

    // This is the flag "fsid". The absence of all others means rw, sync, secure, no_root_squash and subtree_check.
    // Without the last one, a client could guess the handles of all other files on the same disk.
    private const int Flags = 0x2000, Nobody = 65534;

    /// <summary>Returns the lines that make a directory the root of the server, each with its cache.</summary>
    public static IEnumerable<(string Cache, string Line)> Describe(string directory, long expirySeconds)
    {
        var path = @"\x" + Convert.ToHexStringLower(Encoding.UTF8.GetBytes(directory));
        // The kernel knows a domain only from its first address on.
        yield return ("auth.unix.ip", Text($"nfsd 0.0.0.0 {expirySeconds} {Domain}\n"));
        yield return ("nfsd.export", Text($"{Domain} {path} {expirySeconds} {Flags} {Nobody} {Nobody} 0\n"));
        yield return ("nfsd.fh", Text($"{Domain} 1 \\x00000000 {expirySeconds} {path}\n"));
    }

    public static IEnumerable<(string Cache, string Line)> Describe(NfsPeer peer, long expirySeconds) =>
        NfsNetworks.ClientsOf(peer.IsEncrypted, peer.Node)
            .Select(address => ("auth.unix.ip", Text($"nfsd {address} {expirySeconds} {Domain}\n")));

    /// <summary>Returns the firewall of a new server, which lets nothing pass yet. It drops packets instead of refusing
    /// them, so that clients wait, and lose no writes. The kernel's search for rpcbind must fail at once.</summary>
    public static string CreateRules() => $$"""
        table {{Table}} {
          set clients { type ipv4_addr; flags interval; }
          set open { type inet_service; flags timeout; }
          set paused { type inet_service; flags timeout; }
          chain input {
            type filter hook input priority filter; policy drop;
            iifname "lo" accept
            ip saddr @clients tcp dport @open tcp dport != @paused accept
          }
          chain output {
            type filter hook output priority filter; policy drop;
            oifname "lo" accept
            tcp sport @open tcp sport != @paused accept
          }
        }
        """;

    public static string Admit(IEnumerable<NfsPeer> peers) => Replace("clients", peers
        .Select(peer => NfsNetworks.ClientsOf(peer.IsEncrypted, peer.Node).ToList())
        .Select(all => $"{all[0]}-{all[^1]}"));

    /// <summary>The kernel closes the port after this time, also if the agent has died. Null means never.</summary>
    public static string Open(int port, long? forMs) => Replace("open", ElementsOf(port, forMs));

    /// <summary>The kernel ends the pause after this time, also if the agent has died.</summary>
    public static string Pause(int port, long forMs) => Replace("paused", ElementsOf(port, forMs));

    private static string[] ElementsOf(int port, long? forMs) =>
        forMs <= 0 ? [] : [forMs is null ? Text($"{port}") : Text($"{port} timeout {forMs}ms")];

    private static string Replace(string set, IEnumerable<string> elements) => $"flush set {Table} {set}\n"
        + string.Concat(elements.Select(element => $"add element {Table} {set} {{ {element} }}\n"));

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
