using System.Globalization;
using System.Net;

namespace Orchestrator.Outside;

/// <summary>The destinations that are reached without a proxy: this machine, and those in NO_PROXY.</summary>
/// <param name="list">Entries with commas between them: "example.org" with its subdomains, ".example.org" for the
/// subdomains only, "10.0.0.0/8", "10.0.0.1", or "*" for all. A host or address may have a port.</param>
internal sealed class ProxyExceptions(string list)
{
    private readonly string[] _entries =
        list.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    public bool Contains(Uri destination)
    {
        var host = destination.IdnHost.Trim('[', ']').TrimEnd('.');
        var address = IPAddress.TryParse(host, out var parsed) ? parsed : null;
        return destination.IsLoopback || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || _entries.Any(e => IsFor(e, host, address, destination.Port));
    }

    private static bool IsFor(string entry, string host, IPAddress? address, int port)
    {
        if (entry == "*")
            return true;
        if (address is not null && IPNetwork.TryParse(entry, out var network))
            return network.Contains(address);
        var name = WithoutPort(entry, out var only);
        if (only is not null && only != port)
            return false;
        if (address is not null)
            return IPAddress.TryParse(name.Trim('[', ']'), out var one) && one.Equals(address);
        var domain = name.TrimStart('*');
        return domain.StartsWith('.')
            ? host.EndsWith(domain, StringComparison.OrdinalIgnoreCase)
            : ("." + host).EndsWith("." + domain, StringComparison.OrdinalIgnoreCase);
    }

    private static string WithoutPort(string entry, out int? port)
    {
        port = null;
        var colon = entry.LastIndexOf(':');
        // An IPv6 address without brackets has several colons and no port.
        if (colon <= 0 || (entry.IndexOf(':', StringComparison.Ordinal) != colon && entry[colon - 1] != ']')
            || !int.TryParse(entry[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return entry;
        port = number;
        return entry[..colon];
    }
}
