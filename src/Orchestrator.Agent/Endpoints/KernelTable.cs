using System.Net;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// Manages the nftables table `orchestrator` of the kernel for one IP version. The table sends connections to the
/// backends of services. Only the thread in the machine's network namespace may use this class.
/// </summary>
internal sealed class KernelTable(bool ipv6) : IDisposable
{
    private readonly string _name = $"{(ipv6 ? IpVersion.Six : IpVersion.Four).Name} {Ruleset.Table}";
    private NetlinkSocket? _nftables;
    private ConntrackSocket? _conntrack;
    private bool _known, _notices;

    /// <summary>The wanted rules of the table.</summary>
    public Ruleset Rules { get; } = new(ipv6);

    public ConntrackSocket Connections => _conntrack ??= new ConntrackSocket(ipv6);

    private IpVersion Ip => ipv6 ? IpVersion.Six : IpVersion.Four;

    private NetlinkSocket Netfilter => _nftables ??= NftablesTransaction.OpenSocket();

    /// <summary>Writes the changes of <see cref="Rules"/> to the kernel.</summary>
    /// <param name="left">The addresses of removed backends. The kernel's records of UDP flows to them are deleted,
    /// because their clients would otherwise stay with them.</param>
    public void Commit(IReadOnlyCollection<IPAddress> left)
    {
        var isFirst = !_known;
        if (isFirst || !TryChange())
            Replace();
        if (!isFirst)
            ForgetFlows(left);
        Rules.MarkApplied();
    }

    /// <summary>Makes the kernel send a notice to the log group when a client calls a sleeping service.</summary>
    /// <exception cref="NftablesException">The kernel lacks the log. This is tried once for each new table.</exception>
    public void AskForNotices()
    {
        if (!_known || _notices)
            return;
        _notices = true;
        using var nftables = new Nftables();
        nftables.Run(WakeRules.Notice(Ip));
    }

    /// <summary>Returns the owners of the sleeping destinations that were called since the last time.</summary>
    public IReadOnlyList<string> TakeCalled()
    {
        var (owners, transaction) = (new List<string>(), new NftablesTransaction(Ruleset.Table, ipv6));
        foreach (var path in _known ? WakeRules.Paths : [])
        {
            var keys = NftablesTransaction.ListKeys(Netfilter, Ruleset.Table, path.Called, ipv6);
            if (keys.Count == 0)
                continue;
            transaction.DeleteElements(path.Called, keys.Select(key => new NftablesElement(key)));
            var (called, set) = (keys.Select(Convert.ToHexString).ToHashSet(StringComparer.Ordinal), path.Sleeping);
            owners.AddRange(Rules.Owners.Where(owner => Rules.Of(owner).Elements.Keys.Any(element =>
                element.Set == set && called.Contains(Convert.ToHexString(WakeRules.Encode(Ip, path, element.Key))))));
        }
        transaction.Commit(Netfilter);
        return owners;
    }

    public void Remove()
    {
        _known = false;
        if (!NftablesTransaction.HasTable(Netfilter, Ruleset.Table, ipv6))
            return;
        using var nftables = new Nftables();
        nftables.Run($"delete table {_name}\n");
    }

    public void Dispose()
    {
        _nftables?.Dispose();
        _conntrack?.Dispose();
    }

    private void Replace()
    {
        (_known, _notices) = (false, false);
        WholeTable.Replace(Rules, Netfilter);
        var transaction = new NftablesTransaction(Ruleset.Table, ipv6);
        transaction.AddElements(Ruleset.UdpReached, Connections.UdpAnswerers().Select(a => new NftablesElement(a.GetAddressBytes())));
        transaction.Commit(Netfilter);
        _known = true;
    }

    private bool TryChange()
    {
        try
        {
            return Rules.ToChanges().Commit(Netfilter) || NftablesTransaction.HasTable(Netfilter, Ruleset.Table, ipv6);
        }
        catch (LinuxException)
        {
            // The kernel refused the changes, because another program has changed the table. Return false, so that the
            // caller replaces the whole table.
            return false;
        }
    }

    /// <summary>Deletes UDP flows to removed backends and to newly published ports. The kernel cannot see the end of a
    /// UDP flow, so a client that keeps sending would stay with its old destination. TCP connections are kept, because
    /// a removed backend continues to run until it has finished its requests.</summary>
    private void ForgetFlows(IReadOnlyCollection<IPAddress> left)
    {
        var reached = left.Where(b => NftablesTransaction.HasElement(Netfilter, Ruleset.Table, Ruleset.UdpReached, b.GetAddressBytes(), ipv6)).ToList();
        var transaction = new NftablesTransaction(Ruleset.Table, ipv6);
        transaction.DeleteElements(Ruleset.UdpReached, reached.Select(b => new NftablesElement(b.GetAddressBytes())));
        transaction.Commit(Netfilter);
        foreach (var backend in reached)
            Connections.DeleteUdpAnsweredBy(backend);
        Connections.DeleteUdpSentTo(Rules.NewUdpPorts.ToHashSet());
    }
}
