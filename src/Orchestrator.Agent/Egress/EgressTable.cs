using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>Keeps the kernel's rules equal to the lists of this node's replicas. Only the thread in the machine's
/// network namespace may use this class.</summary>
internal sealed class EgressTable(RefusalCounts refusals, TimeProvider time, IReadOnlyList<AddressBlock> metadata)
    : IDisposable
{
    private readonly Dictionary<string, LimitedReplica> _replicas = [];
    private Dictionary<string, string> _networks = [];
    private IReadOnlyList<NetworkPlan> _plans = [];
    private HashSet<AddressBlock> _inner = [];
    private NetlinkSocket? _socket;

    // The handle of the table that this object has written, or null if the content is unknown.
    private ulong? _handle;

    private NetlinkSocket Socket => _socket ??= NftablesTransaction.OpenSocket();

    private NftablesReader Reader => new NftablesReader(Socket, NftablesFamily.Inet);

    /// <summary>Removes the rules of all replicas, which then reach nothing.</summary>
    public static void RemoveAll()
    {
        using var table = new EgressTable(new RefusalCounts(TimeProvider.System), TimeProvider.System, []);
        Run([.. table.ListRemovals()]);
    }

    /// <summary>Takes over a replica of an earlier agent. The kernel changes only at the next plan.</summary>
    public void Adopt(LimitedReplica replica)
    {
        (_replicas[replica.Id], _handle) = (replica, null);
        foreach (var element in ElementsOf(EgressRules.ResolvedSets(replica)))
            replica.Resolved.Put(Destination.FromKey(element.Key), time.NowMs() + element.TimeoutMs);
    }

    public void Add(LimitedReplica replica)
    {
        if (_plans.Count == 0)
            throw new IOException("the node has no networks yet");
        using var route = new RouteSocket();
        foreach (var name in replica.Links)
            LinkBlock.Ensure(route.FindLink(name) ?? throw new IOException($"the interface {name} is missing"));
        ForgetConnections(replica);
        var canChange = !_replicas.ContainsKey(replica.Id) && IsIntact();
        _replicas[replica.Id] = replica;
        try
        {
            if (!canChange || !TryChange(EgressRules.Add(replica, replica.Links, _inner, time.NowMs())))
                Replace();
            replica.CountedPackets = 0;
        }
        catch (IOException)
        {
            // Rules that the kernel refuses would otherwise block those of all other replicas.
            _replicas.Remove(replica.Id);
            throw;
        }
    }

    public void Remove(LimitedReplica replica)
    {
        if (!_replicas.Remove(replica.Id) || _plans.Count == 0)
            return;
        Count(replica);
        if (!TryChange(EgressRules.Remove(replica)))
            Replace();
    }

    /// <summary>Gives replicas other lists, and ends the connections that these no longer allow.</summary>
    public void Change(IReadOnlyDictionary<LimitedReplica, ServiceSpec> specs)
    {
        foreach (var (replica, spec) in specs)
            replica.TakeLists(spec);
        _handle = null;
        if (_plans.Count > 0)
            Replace();
    }

    /// <summary>Sets the plans that may be in effect. The nodes of all of them count as nodes.</summary>
    public void Follow(IReadOnlyList<NetworkPlan> plans)
    {
        var inner = plans.SelectMany(InnerAddresses.PublicOf).ToHashSet();
        if (!inner.SetEquals(_inner) && _replicas.Values.Any(replica => replica.HasInternet))
            _handle = null;
        (_plans, _inner) = (plans, inner);
        if (!TryChange(""))
            Replace();
    }

    public void Mend()
    {
        if (_plans.Count > 0 && !IsIntact())
            Replace();
        EndStaleConnections();
    }

    public void Open(LimitedReplica replica, string name, IReadOnlyCollection<Destination> answer, long lifetimeMs)
    {
        var untilMs = time.NowMs() + lifetimeMs;
        var due = answer.Where(destination => !replica.Resolved.Lasts(destination, untilMs)).ToList();
        var displaced = replica.Resolved.DisplacedBy(answer);
        var transaction = new NftablesTransaction(EgressRules.Table) { Family = NftablesFamily.Inet };
        // Linux 6.1 can neither renew the time of an element, nor delete one that may be missing.
        foreach (var set in due.Concat(displaced).GroupBy(d => EgressRules.SetOf(replica, d), d => d.ToKey()))
        {
            transaction.AddElements(set.Key, set.Select(key => new NftablesElement(key) { TimeoutMs = lifetimeMs }));
            transaction.DeleteElements(set.Key, set.Select(key => new NftablesElement(key)));
        }
        foreach (var set in due.GroupBy(d => EgressRules.SetOf(replica, d), d => d.ToKey()))
            transaction.AddElements(set.Key, set.Select(key => new NftablesElement(key) { TimeoutMs = lifetimeMs }));
        Commit(transaction);
        foreach (var destination in displaced)
            replica.Resolved.Remove(destination);
        foreach (var destination in due)
            replica.Resolved.Put(destination, untilMs);
        foreach (var destination in answer)
            replica.Resolved.NoteName(destination, name);
    }

    /// <summary>Notes the packets that the kernel has refused since the last call.</summary>
    public void Count()
    {
        foreach (var replica in _replicas.Values)
            Count(replica);
    }

    /// <summary>Closes the socket. The rules stay in the kernel.</summary>
    public void Dispose() => _socket?.Dispose();

    private void Commit(NftablesTransaction transaction)
    {
        try
        {
            transaction.Commit(Socket);
        }
        catch (LinuxException)
        {
            // The socket may still receive answers to the failed messages.
            _socket?.Dispose();
            _socket = null;
            throw;
        }
    }

    // The rules accept known connections, so the replica must not inherit those of an earlier holder of its address.
    private void ForgetConnections(LimitedReplica replica) => ForgetConnections(replica, _ => true);

    private void ForgetConnections(LimitedReplica replica, Func<IPEndPoint, bool> isMeant)
    {
        using ConntrackSocket ipv4 = new ConntrackSocket(), ipv6 = new ConntrackSocket(ipv6: true);
        foreach (var (id, address) in replica.Attachment.Addresses)
        {
            ipv4.DeleteStartedBy(address, isMeant);
            if (_plans[^1].Networks.FirstOrDefault(network => network.Id == id)?.Ipv6 is { } prefix)
                ipv6.DeleteStartedBy(Ipv6.Of(prefix, address), isMeant);
        }
    }

    // The rules decide anew about the next packet of a connection that the kernel has forgotten, and refuse it.
    private void EndStaleConnections()
    {
        foreach (var replica in _replicas.Values.Where(each => each.HasStaleConnections && _plans.Count > 0))
        {
            ForgetConnections(replica, server => !EgressRules.IsMember(replica, _plans[^1], server.Address)
                && !replica.MayKeep(new Destination(server.Address, server.Port), IsInner(server.Address)));
            replica.HasStaleConnections = false;
        }
    }

    private bool IsInner(IPAddress address) => _plans.Any(plan => InnerAddresses.Contains(plan, address));

    private void Count(LimitedReplica replica)
    {
        if (replica.CountedPackets is not { } before
            || Reader.FindPackets(EgressRules.Table, replica.Key) is not { } now || now <= before)
            return;
        var targets = ElementsOf(EgressRules.RefusedSets(replica)).OrderBy(element => element.TimeoutMs);
        refusals.NotePackets(replica.ServiceId, now - before, [.. targets.Select(e => Destination.FromKey(e.Key))]);
        replica.CountedPackets = now;
    }

    private IEnumerable<NftablesElement> ElementsOf(IEnumerable<string> sets) =>
        sets.SelectMany(set => Reader.ListElements(EgressRules.Table, set));

    private ulong FindHandle() => Reader.ListTables().GetValueOrDefault(EgressRules.Table);

    private HashSet<string> FindGates() =>
    [
        .. new NftablesReader(Socket, NftablesFamily.Netdev).ListTables().Keys
            .Where(name => name.StartsWith(EgressRules.GatePrefix, StringComparison.Ordinal)),
    ];

    // A firewall may also load an old copy of the table, which then has another handle.
    private bool IsIntact() => _handle == FindHandle() && Reader.HasRules(EgressRules.Table, EgressRules.BaseChain)
        && FindGates().SetEquals(_replicas.Values.Select(replica => EgressRules.GatePrefix + replica.Key));

    private IEnumerable<string> ListRemovals() => FindGates().Select(gate => EgressRules.RemoveTable("netdev", gate))
        .Concat(FindHandle() == 0 ? [] : [EgressRules.RemoveTable("inet", EgressRules.Table)]);

    private Dictionary<string, string> WantedNetworks() => _replicas.Values.SelectMany(replica => replica.NetworkIds)
        .Distinct().ToDictionary(id => id, id => EgressRules.PutNetwork(id, _plans));

    // Also brings the chains of the networks up to date.
    private bool TryChange(string commands)
    {
        if (_handle is null)
            return false;
        var networks = WantedNetworks();
        var removals = _networks.Keys.Except(networks.Keys).Select(EgressRules.RemoveNetwork);
        try
        {
            Run([.. networks.Values.Except(_networks.Values), commands, .. removals]);
        }
        catch (NftablesException)
        {
            return false;
        }
        _networks = networks;
        return true;
    }

    private void Replace()
    {
        (_handle, _networks) = (null, WantedNetworks());
        Count();
        string[] commands = [.. ListRemovals(), EgressRules.Base, EgressRules.Close(metadata), .. _networks.Values];
        using var route = new RouteSocket();
        bool Exists(string link) => route.FindLink(link) is not null;
        var chains = _replicas.Values.Select(r => EgressRules.Add(r, r.Links.Where(Exists), _inner, time.NowMs()));
        Run([.. commands, .. chains]);
        foreach (var replica in _replicas.Values)
            replica.CountedPackets = 0;
        _handle = FindHandle();
        EndStaleConnections();
    }

    private static void Run(string[] commands)
    {
        if (string.Concat(commands) is not { Length: > 0 } transaction)
            return;
        using var nftables = new Nftables();
        nftables.Run(transaction);
    }
}
