using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Manages virtual IPs and published ports in the kernel: the nftables table `orchestrator` for IPv4, and the
/// one of the same name for IPv6.</summary>
/// <param name="networks">The networks of this node.</param>
/// <param name="host">Makes kernel calls in the machine's network namespace. Tests use another namespace
/// instead.</param>
public sealed class EndpointTable(NodeNetworks networks, NetnsThread host) : IDisposable
{
    private static readonly TimeSpan s_evening = TimeSpan.FromSeconds(2);

    // Only the thread in the machine's network namespace uses these fields, so they need no lock.
    private readonly Dictionary<string, ServiceEndpoint> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PublishedContainer> _containers = new(StringComparer.Ordinal);
    private readonly HashSet<IPAddress> _left = [];
    private readonly KernelTable _ipv4 = new(ipv6: false), _ipv6 = new(ipv6: true);
    private IReadOnlyList<LocalNetwork> _networks = [];
    private Dictionary<string, LocalNetwork> _byId = [];
    private readonly HashSet<string> _uneven = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _closing = new();
    private bool _evening;
    private ListenerSocket? _listeners;
    private PacketLog? _notices;
    private ClusterPorts? _clusterPorts;

    // True if the kernel has the IPv6 table. Null means unknown, because an earlier agent may have left the table
    // there.
    private bool? _hasIpv6;

    /// <summary>
    /// Returns whether a socket belongs to the agent itself. Services can publish the port of such a socket. The port
    /// of any other program is left to that program.
    /// </summary>
    public Func<Listener, bool> IsOwn { get; init; } = _ => false;

    /// <summary>The sockets on which this machine's programs listened at the last check.</summary>
    public IReadOnlyList<Listener> Programs { get; private set; } = [];

    /// <summary>
    /// The error if the kernel cannot list the sockets of this machine's programs, or null. Without the list,
    /// connections to a program go to a container instead, if the container publishes the same port.
    /// </summary>
    public string? LookError { get; private set; }

    /// <summary>
    /// Checks on which ports programs of this machine listen, and updates the rules. A program that listens on a
    /// published port keeps the port until it ends.
    /// </summary>
    /// <returns>True if the listening sockets have changed.</returns>
    public Task<bool> LookAsync() => host.RunAsync(() =>
    {
        var before = Programs;
        FindListeners();
        if (ReferenceEquals(before, Programs) || _clusterPorts is null)
            return false;
        KeepPorts();
        Commit();
        return true;
    });

    /// <summary>Applies the change to the kernel's table in one transaction. If another program has removed the table,
    /// it is written anew.</summary>
    /// <exception cref="NftablesException">The kernel refused the change. The table is unchanged, and the next call
    /// includes this change.</exception>
    public Task ApplyAsync(EndpointChange change, CancellationToken cancellationToken = default) => host.RunAsync(() =>
    {
        cancellationToken.ThrowIfCancellationRequested();
        Take(change);
        Commit();
        if (_uneven.Count > 0 && !_evening)
            EvenOutAsync().Detach();
    });

    /// <summary>
    /// Counts the open TCP connections to these containers of this node, including those that came through other nodes.
    /// Containers without connections are left out.
    /// </summary>
    public Task<IReadOnlyDictionary<IPAddress, int>> CountConnectionsAsync(IReadOnlyCollection<IPAddress> containers) => host.RunAsync(() =>
    {
        var counts = _ipv4.Connections.CountTcp(containers);
        return containers.Select(networks.Ipv6.ToIpv6).OfType<IPAddress>().ToArray() is { Length: > 0 } others
            ? counts.Concat(_ipv6.Connections.CountTcp(others).Select(c => KeyValuePair.Create(networks.Ipv6.ToIpv4(c.Key)!, c.Value)))
                .GroupBy(c => c.Key, c => c.Value).ToDictionary(c => c.Key, c => c.Sum())
            : counts;
    });

    /// <summary>Lists the open and the recent TCP connections to these containers, with their IPv4 addresses.</summary>
    public Task<IReadOnlyList<TrackedConnection>> ListConnectionsAsync(IReadOnlySet<IPAddress> containers) =>
        host.RunAsync<IReadOnlyList<TrackedConnection>>(() =>
        {
            IPAddress ToIpv4(IPAddress address) => networks.Ipv6.ToIpv4(address) ?? address;
            var others = containers.Select(networks.Ipv6.ToIpv6).OfType<IPAddress>().ToHashSet();
            return
            [
                .. _ipv4.Connections.ListTcp(containers),
                .. (others.Count == 0 ? [] : _ipv6.Connections.ListTcp(others)).Select(c => c with
                {
                    Client = ToIpv4(c.Client), Called = ToIpv4(c.Called), AnsweredBy = ToIpv4(c.AnsweredBy),
                }),
            ];
        });

    /// <summary>Calls <paramref name="called"/> when a client calls a sleeping service. Repeat this from time to time,
    /// because a table that is written anew lacks the rule.</summary>
    /// <exception cref="IOException">The kernel cannot send such notices.</exception>
    public Task NoticeCallsAsync(Action called) => host.RunAsync(() =>
    {
        _notices ??= new PacketLog(WakeRules.LogGroup, called);
        _ipv4.AskForNotices();
        _ipv6.AskForNotices();
    });

    /// <summary>Returns the ids of the sleeping services that clients have called since the last time.</summary>
    public Task<IReadOnlyList<string>> TakeCalledAsync() => host.RunAsync<IReadOnlyList<string>>(() =>
        [.. _ipv4.TakeCalled().Union(_ipv6.TakeCalled()).Select(owner => owner["service ".Length..])]);

    /// <summary>Resets TCP connections through this machine to containers in these address ranges, which are no longer
    /// reachable. Clients would otherwise wait forever for an answer.</summary>
    public Task ResetConnectionsAsync(IReadOnlyCollection<IPNetwork> gone) => host.RunAsync(() =>
    {
        TcpReminder.Send(_ipv4.Connections.DeleteTcpAnsweredBy(gone), zone => NodeNumber.Mark(zone));
        if (gone.Select(networks.Ipv6.ToIpv6).OfType<IPNetwork>().ToArray() is { Length: > 0 } others)
            TcpReminder.Send(_ipv6.Connections.DeleteTcpAnsweredBy(others), zone => NodeNumber.Mark(zone));
    });

    /// <summary>Removes the table. If the agent ends without this call, the kernel continues to balance
    /// connections.</summary>
    public Task RemoveAllAsync() => host.RunAsync(() =>
    {
        _ipv4.Remove();
        if (Ipv6.IsHere)
            _ipv6.Remove();
    });

    /// <summary>Closes the sockets. The table stays in the kernel.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        _closing.Dispose();
        _ipv4.Dispose();
        _ipv6.Dispose();
        _listeners?.Dispose();
        _notices?.Dispose();
    }

    private void Take(EndpointChange change)
    {
        var services = NamedIn(change.Services, _services, change.Whole);
        var containers = NamedIn(change.Containers, _containers, change.Whole);
        foreach (var id in services)
            Take(id, change.Services.GetValueOrDefault(id));
        foreach (var id in containers)
            Put(_containers, id, change.Containers.GetValueOrDefault(id));
        if (networks.Networks is var now && !ReferenceEquals(_networks, now))
        {
            TakeNetworks(now);
            services.UnionWith(_services.Keys);
            containers.UnionWith(_containers.Keys);
        }
        var node = new NodeView(_byId, networks.OutwardAddresses);
        foreach (var id in services)
        {
            Put($"service {id}", _services.TryGetValue(id, out var service) ? RulesOf(service, node) : Rules.None);
            PutLimits($"service {id}", ip => PortLimits.Of(service, ip));
        }
        // If a service has changed, compute the rules of its containers again, because the service lists the callers
        // that may reach them.
        containers.UnionWith(_containers.Where(c => services.Contains(c.Value.ServiceId)).Select(c => c.Key));
        foreach (var id in containers)
        {
            Put($"container {id}", _containers.TryGetValue(id, out var container)
                ? Balancing.OfContainer(container, _services.GetValueOrDefault(container.ServiceId)) : Rules.None);
            PutLimits($"container {id}", ip => PortLimits.Of(container, ip));
        }
        TakePorts(change.ClusterPorts);
    }

    // The clients of the two families differ, so the rules for IPv6 are no translation of those for IPv4.
    private void PutLimits(string owner, Func<IpVersion, Rules> limits)
    {
        _ipv4.Rules.Put($"limits of {owner}", limits(IpVersion.Four));
        _ipv6.Rules.Put($"limits of {owner}", limits(IpVersion.Six));
    }

    private void TakePorts(ClusterPorts? clusterPorts)
    {
        var hasOther = _ipv4.Rules.HasOtherPorts;
        if (!hasOther && _clusterPorts is not null && (clusterPorts is null || ReferenceEquals(clusterPorts, _clusterPorts)))
            return;
        _clusterPorts = clusterPorts ?? _clusterPorts ?? ClusterPorts.Of([]);
        if (hasOther)
            FindListeners();
        KeepPorts();
    }

    private void FindListeners()
    {
        try
        {
            _listeners ??= new ListenerSocket();
            var published = new Lazy<IReadOnlySet<string>>(() => _ipv4.Rules.Ports);
            Listener[] now = [.. _listeners.List().Where(l => !IsOwn(l) && !MachinePorts.IsPassing(l, published))];
            if (!now.SequenceEqual(Programs))
                Programs = now;
            LookError = null;
        }
        catch (LinuxException e)
        {
            LookError = e.Message;
        }
    }

    private void KeepPorts()
    {
        _ipv4.Rules.Put("machine", MachinePorts.Of(_clusterPorts!, Programs, _ipv4.Rules.Ports, ipv6: false));
        _ipv6.Rules.Put("machine", MachinePorts.Of(_clusterPorts!, Programs, _ipv6.Rules.Ports, ipv6: true));
    }

    // When backends leave, keep the number of places in the round robin, because successors usually come soon. The
    // other backends share the free places until then. Another number of places would change a rule, which is slow,
    // because the kernel then checks every chain of the table.
    private Rules RulesOf(ServiceEndpoint service, NodeView node)
    {
        var (rules, before) = (Balancing.OfService(service, node), _ipv4.Rules.Of($"service {service.ServiceId}").Turns);
        if (rules.Turns == 0 || rules.Turns >= before)
            return rules;
        _uneven.Add(service.ServiceId);
        return Balancing.OfService(service, node, before);
    }

    private async Task EvenOutAsync()
    {
        _evening = true;
        await Task.Delay(s_evening, _closing.Token);
        await host.RunAsync(() =>
        {
            _evening = false;
            var node = new NodeView(_byId, networks.OutwardAddresses);
            foreach (var service in _uneven.Select(_services.GetValueOrDefault).OfType<ServiceEndpoint>())
                Put($"service {service.ServiceId}", Balancing.OfService(service, node));
            _uneven.Clear();
            Commit();
        });
    }

    private static HashSet<string> NamedIn<T>(Dictionary<string, T?> change, Dictionary<string, T> known, bool whole) where T : class =>
        new(whole ? change.Keys.Concat(known.Keys) : change.Keys, StringComparer.Ordinal);

    private void Take(string id, ServiceEndpoint? service)
    {
        _left.UnionWith(Backends(_services.GetValueOrDefault(id)));
        Put(_services, id, service);
        _left.ExceptWith(Backends(service));
    }

    private void TakeNetworks(IReadOnlyList<LocalNetwork> now)
    {
        foreach (var gone in _networks)
        {
            Put($"network {gone.Network.Id}", Rules.None);
            _ipv6.Rules.Put($"nodes of {gone.Network.Id}", Rules.None);
        }
        foreach (var network in now)
            Put($"network {network.Network.Id}", Balancing.OfNetwork(network));
        foreach (var network in now.Where(n => n.Network.Ipv6 is not null))
            _ipv6.Rules.Put($"nodes of {network.Network.Id}", Balancing.OfIpv6Nodes(network));
        (_networks, _byId) = (now, now.ToDictionary(n => n.Network.Id));
    }

    private void Put(string owner, Rules rules)
    {
        _ipv4.Rules.Put(owner, rules);
        if (!networks.Ipv6.IsEmpty)
            _ipv6.Rules.Put(owner, Ruleset.Translate(rules, networks.Ipv6.ToIpv6));
        else if (_hasIpv6 == true)
            _ipv6.Rules.Put(owner, Rules.None);
    }

    private static void Put<T>(Dictionary<string, T> all, string id, T? value) where T : class
    {
        if (value is null)
            all.Remove(id);
        else
            all[id] = value;
    }

    private static IEnumerable<IPAddress> Backends(ServiceEndpoint? service) =>
        (service?.Networks ?? []).SelectMany(n => n.Backends.Concat(n.Starting))
            .Select(b => IPAddress.TryParse(b.Address, out var address) ? address : null).OfType<IPAddress>();

    private void Commit()
    {
        _ipv4.Commit(_left);
        if (!networks.Ipv6.IsEmpty)
            _ipv6.Commit([.. _left.Select(networks.Ipv6.ToIpv6).OfType<IPAddress>()]);
        else if (_hasIpv6 != false && Ipv6.IsHere)
            _ipv6.Remove();
        _hasIpv6 = !networks.Ipv6.IsEmpty;
        _left.Clear();
    }
}
