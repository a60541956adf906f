using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Engine.Networks;

/// <summary>Lists the IPv4 addresses that this machine reaches without the networks of containers.</summary>
public static class MachineSurroundings
{
    // With systemd-resolved, the first file names only a local address, and the second the real name servers.
    private static readonly string[] s_resolverFiles = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"];

    public static IEnumerable<IPAddress> NameServers() =>
        from line in s_resolverFiles.SelectMany(Lines)
        let words = line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
        let address = words is ["nameserver", var text, ..] && IPAddress.TryParse(text, out var found) ? found : null
        where address is { AddressFamily: AddressFamily.InterNetwork } && !IPAddress.IsLoopback(address)
        select address;

    /// <summary>Returns the routes of the main table, except the default route and those of containers.</summary>
    public static IEnumerable<IPNetwork> Routes() => Routes(Lines("/proc/thread-self/net/route"));

    /// <param name="table">The lines of /proc/net/route.</param>
    internal static IEnumerable<IPNetwork> Routes(IEnumerable<string> table) =>
        from line in table.Skip(1)
        let fields = line.Split('\t')
        // The routes that refuse unused addresses of a network have no interface.
        where fields.Length > 7 && fields[0] != "*" && !fields[0].StartsWith("orc", StringComparison.Ordinal)
        let mask = Convert.ToUInt32(fields[7], 16)
        where mask != 0
        select new IPNetwork(new IPAddress(Convert.ToUInt32(fields[1], 16) & mask), (int)uint.PopCount(mask));

    private static string[] Lines(string path)
    {
        try
        {
            return File.ReadAllLines(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
