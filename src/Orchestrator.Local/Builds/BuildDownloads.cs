using System.Net;
using System.Net.Sockets;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Outside;

namespace Orchestrator.Local.Builds;

/// <summary>Applies the egress list of a build to FROM and ADD. The agent downloads for these steps, so the kernel's
/// rules for containers do not see the connections.</summary>
/// <param name="list">The list of the cluster's owner.</param>
/// <param name="isInner">Tells whether only a listed network opens an address.</param>
internal sealed class BuildDownloads(EgressList list, Func<IPAddress, bool> isInner) : IDestinationLimit
{
    private readonly IReadOnlyList<EgressEntry> _entries = EgressLists.Entries(list);

    private EgressAccess Access => new EgressAccess([_entries]);

    public async Task<IPAddress[]> ResolveAsync(string host, int port, CancellationToken cancellation)
    {
        var addresses = await LookUpAsync(host, port, cancellation);
        var allowed = Array.FindAll(addresses, address => Allows(host, address, port));
        return allowed.Length > 0 ? allowed : throw Refuse(host, port, addresses.FirstOrDefault());
    }

    public async Task CheckRelayedAsync(string host, int port, CancellationToken cancellation)
    {
        // A machine behind a proxy often cannot look up outside names.
        if (IsListed(host, port))
            return;
        var addresses = await LookUpAsync(host, port, cancellation);
        if (addresses.Length == 0 || !addresses.All(address => Allows(host, address, port)))
            throw Refuse(host, port);
    }

    private async Task<IPAddress[]> LookUpAsync(string host, int port, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
            return [address];
        if (!Access.Resolves(host.TrimEnd('.')))
            throw Refuse(host, port);
        try
        {
            return await Dns.GetHostAddressesAsync(host, cancellation);
        }
        catch (SocketException e)
        {
            throw new HttpRequestException(HttpRequestError.NameResolutionError, $"{e.Message} ({host})", e);
        }
    }

    private bool IsListed(string host, int port) =>
        _entries.Any(entry => entry.Matches(host.TrimEnd('.')) && entry.HasPort(port));

    private bool Allows(string host, IPAddress address, int port)
    {
        // Such an address leads to a server of IPv4, which a listed network of IPv6 must not open.
        if (address.IsIPv4MappedToIPv6 || port == EgressEntry.DnsPort)
            return false;
        var isOfCluster = isInner(address);
        return (!isOfCluster && IsListed(host, port))
            || Access.Allows(AddressBlock.Of(address.GetAddressBytes()), port, isOfCluster);
    }

    private static HttpRequestException Refuse(string host, int port, IPAddress? address = null)
    {
        var server = host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";
        var at = address is null || $"{address}" == host ? "" : $" at {address}";
        return new HttpRequestException($"the egress list of the cluster's owner does not allow {server}{at}");
    }
}
