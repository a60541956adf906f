using System.Net;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Sets up the cluster's networks on this machine, and connects containers to them.</summary>
public sealed class NodeNetworks : IDisposable
{
    private const int LongestStartMs = 2000;

    private readonly NetnsThread _host;
    private readonly string _path;
    private readonly string _netnsDirectory;
    private volatile NetworkRecords _records;

    // Only the thread that makes the kernel calls uses these fields, so they need no lock.
    private RouteSocket? _route;
    private int? _mtu;
    private FirewallMark? _checked;

    /// <param name="options">The directories to use.</param>
    /// <param name="host">The thread that makes all kernel calls, in the machine's network namespace. Tests use another
    /// namespace instead.</param>
    public NodeNetworks(NetworkOptions options, NetnsThread host)
    {
        _host = host;
        _path = Path.Combine(options.DataDirectory, "networks.json");
        _netnsDirectory = Path.Combine(options.RunDirectory, "netns");
        _records = NetworkRecords.Load(_path, File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim());
        Networks = LocalNetworks(_records.Plan);
        Ipv6 = new Ipv6Map(Networks.Select(n => n.Network));
        OutwardAddresses = Outward(_records);
    }

    /// <summary>This node's public WireGuard key, set by <see cref="PrepareTunnelAsync"/>. Null means that the machine
    /// has no WireGuard, so the node cannot use encrypted networks.</summary>
    public string? TunnelKey { get; private set; }

    /// <summary>The relay of the last plan, also if an earlier process has applied that plan, or 0.</summary>
    public int Relay => _records.Plan?.FullTunnel?.Relay ?? 0;

    /// <summary>The networks that exist on this machine, as the last <see cref="EnsureAsync"/> of this process or an
    /// earlier one has set them up. The list object changes only when its content changes, so callers can compare
    /// references.</summary>
    public IReadOnlyList<LocalNetwork> Networks { get; private set; }

    /// <summary>Converts between the IPv4 and IPv6 addresses of <see cref="Networks"/>.</summary>
    public Ipv6Map Ipv6 { get; private set; }

    /// <summary>The addresses from which containers of this machine send packets out of the cluster.</summary>
    public IReadOnlySet<IPAddress> OutwardAddresses { get; private set; }

    public IReadOnlyCollection<Attachment> Attachments => [.. _records.Containers.Select(c => ToAttachment(c.Key, c.Value))];

    public Attachment? Find(string containerId) =>
        _records.Containers.TryGetValue(containerId, out var record) ? ToAttachment(containerId, record) : null;

    /// <summary>Returns the ids of the networks of the container with this address. Returns null if no container of
    /// this machine has it.</summary>
    public IReadOnlyList<string>? NetworksOf(IPAddress address) =>
        _records.Containers.Values.FirstOrDefault(c => c.Interfaces.Any(i => i.Address.Equals(address)))?.Interfaces.Select(i => i.NetworkId).ToArray();

    /// <summary>Creates this node's WireGuard key for encrypted networks, unless it exists already.</summary>
    public async Task PrepareTunnelAsync(CancellationToken cancellationToken = default) => TunnelKey = await OnHost(Tunnel.EnsureKey, cancellationToken);

    /// <inheritdoc cref="Tunnel.Senders"/>
    public Task<Dictionary<IPAddress, IPAddress>> FindTunnelSendersAsync(CancellationToken cancellationToken) =>
        OnHost(Tunnel.Senders, cancellationToken);

    /// <summary>Changes devices, routes and rules so that they match the plan. Networks that are no longer in the plan
    /// are removed.</summary>
    /// <exception cref="ArgumentException">The plan contradicts itself.</exception>
    public Task EnsureAsync(NetworkPlan plan, CancellationToken cancellationToken = default)
    {
        if (Addressing.Refusal(plan) is { } refusal)
            throw new ArgumentException(refusal, nameof(plan));
        return OnHost(route =>
        {
            SavePlan(_records with { Plan = plan });
            return Ensure(route, plan);
        }, cancellationToken);
    }

    /// <summary>Applies the last plan again, to restore devices, routes and rules that other programs have changed.
    /// This is fast if nothing has changed.</summary>
    public Task MendAsync(CancellationToken cancellationToken = default) => OnHost(route =>
    {
        // A device that is made anew gets a new key. While it is missing, the old key keeps the networks in the plan.
        if (TunnelKey is not null || route.FindLink(Tunnel.Device) is not null)
            TunnelKey = Tunnel.EnsureKey(route) ?? TunnelKey;
        return _records.Plan is { } plan && Ensure(route, plan);
    }, cancellationToken);

    /// <summary>Creates the container's network namespace with an interface for each network, in the given order. If a
    /// crash has interrupted this, a repeated call completes it with the same addresses.</summary>
    /// <exception cref="ArgumentException">The id is not a file name.</exception>
    /// <exception cref="InvalidOperationException">A network is not in the plan.</exception>
    /// <exception cref="NetworkFullException">All addresses that this node has in a network are in use.</exception>
    public Task<Attachment> AttachAsync(
        string containerId, IReadOnlyList<NetworkJoin> networks, CancellationToken cancellationToken = default) =>
        AttachAsync(containerId, networks, null, cancellationToken);

    /// <summary>Does the same inside the user namespace at this path, which an isolated container needs.</summary>
    public async Task<Attachment> AttachAsync(
        string containerId, IReadOnlyList<NetworkJoin> networks, string? userNamespace,
        CancellationToken cancellationToken)
    {
        if (containerId is "" or "." or ".." || containerId.Contains('/', StringComparison.Ordinal))
            throw new ArgumentException($"container id '{containerId}' cannot name a file", nameof(containerId));
        var made = await OnHost(route =>
        {
            var plan = _records.Plan ?? throw new InvalidOperationException("the node has no networks yet");
            if (!_records.Containers.TryGetValue(containerId, out var record))
                record = Reserve(plan, containerId, new ContainerRecord([]), networks);
            Interfaces(route).Ensure(containerId, record, _mtu ??= OverlayDevices.Mtu(plan, route), userNamespace);
            return record;
        }, cancellationToken);
        return ToAttachment(containerId, made);
    }

    /// <summary>Connects a running container to one more network.</summary>
    /// <exception cref="InvalidOperationException">The network is not in the plan.</exception>
    /// <exception cref="NetworkFullException">All addresses that this node has in the network are in use.</exception>
    public async Task<Attachment> ConnectAsync(string containerId, NetworkJoin network, CancellationToken cancellationToken = default)
    {
        var made = await OnHost(route =>
        {
            var (plan, known) = (_records.Plan, _records.Containers.GetValueOrDefault(containerId));
            if (plan is null || known is null)
                throw new InvalidOperationException($"container {containerId} has no network of its own");
            var record = known.Interfaces.Any(i => i.NetworkId == network.NetworkId) ? known : Reserve(plan, containerId, known, [network]);
            Interfaces(route).Ensure(containerId, record, _mtu ??= OverlayDevices.Mtu(plan, route));
            return record;
        }, cancellationToken);
        return ToAttachment(containerId, made);
    }

    /// <summary>Disconnects a running container from a network. Does nothing if the container is not in that
    /// network.</summary>
    public Task DisconnectAsync(string containerId, string networkId, CancellationToken cancellationToken = default) => OnHost(route =>
    {
        if (_records.Plan is not { } plan || !_records.Containers.TryGetValue(containerId, out var known) || known.Interfaces.All(i => i.NetworkId != networkId))
            return false;
        // By default, the name of a device, such as eth1, contains the index of its interface in this list. After a
        // removal, the other interfaces have new indexes, but the names of their devices stay. So store the numbers in
        // these names.
        var rest = new ContainerRecord([.. known.Interfaces.Select((r, i) => r with { Number = r.Number ?? i }).Where(r => r.NetworkId != networkId)]);
        Interfaces(route).Disconnect(containerId, known.Interfaces.First(i => i.NetworkId == networkId));
        Save(_records with { Containers = new Dictionary<string, ContainerRecord>(_records.Containers) { [containerId] = rest } });
        Interfaces(route).Ensure(containerId, rest, _mtu ??= OverlayDevices.Mtu(plan, route));
        return true;
    }, cancellationToken);

    /// <summary>Waits until the container's interfaces pass packets. The kernel enables them shortly after the devices
    /// are up. Returns at once if the container has no interfaces.</summary>
    public async Task AwaitRunningAsync(string containerId, CancellationToken cancellationToken = default)
    {
        if (!_records.Containers.TryGetValue(containerId, out var record))
            return;
        for (var waited = 0; waited < LongestStartMs && !await IsRunningAsync(containerId, record, cancellationToken); waited++)
            await Task.Delay(1, cancellationToken);
    }

    /// <summary>Removes the container's network namespace with its interfaces, and releases the addresses. Does nothing
    /// if the container has no namespace.</summary>
    public Task DetachAsync(string containerId, CancellationToken cancellationToken = default) => OnHost(route =>
    {
        if (_records.Containers.TryGetValue(containerId, out var record))
            Detach(route, containerId, record);
        return true;
    }, cancellationToken);

    /// <summary>Removes all network namespaces, devices and rules that this class has created on the machine.</summary>
    public Task RemoveAllAsync(CancellationToken cancellationToken = default) => OnHost(route =>
    {
        foreach (var (id, record) in _records.Containers)
            Detach(route, id, record);
        Interfaces(route).RemoveOthers(_records.Containers);
        new OverlayDevices(route).RemoveAll();
        using var nftables = new Nftables();
        ForwardingRules.RemoveAll(nftables);
        Foreign.Remove(nftables, route);
        DockerFirewall.RemoveAll(nftables);
        Save(_records with { Plan = null });
        return true;
    }, cancellationToken);

    /// <summary>Closes the socket to the kernel. The networks continue to work.</summary>
    public void Dispose() => _route?.Dispose();

    private Task<T> OnHost<T>(Func<RouteSocket, T> action, CancellationToken cancellationToken) => _host.RunAsync(() =>
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            return action(_route ??= new RouteSocket());
        }
        catch
        {
            // The socket may still receive answers to the failed request, so the next request needs a new socket.
            _route?.Dispose();
            _route = null;
            throw;
        }
    });

    private bool Ensure(RouteSocket route, NetworkPlan plan)
    {
        // The mark is read first, so that a change during this check leads to another one.
        var mark = FirewallMark.Read(plan);
        if (mark == _checked)
            _mtu = new OverlayDevices(route).Ensure(plan);
        else
            EnsureDevicesAndFirewall(route, plan);
        _checked = mark;
        Interfaces(route).RemoveOthers(_records.Containers);
        Interfaces(route).EnsureRoutes(_records.Containers);
        return true;
    }

    private void EnsureDevicesAndFirewall(RouteSocket route, NetworkPlan plan)
    {
        using var nftables = new Nftables();
        Foreign.Ensure(nftables, plan.Networks.Any(n => n.Ipv6 is not null));
        _mtu = new OverlayDevices(route).Ensure(plan);
        ForwardingRules.Ensure(nftables, plan);
        DockerFirewall.Ensure(nftables, plan.Networks.Any(n => n.Ipv6 is not null));
    }

    private Task<bool> IsRunningAsync(string containerId, ContainerRecord record, CancellationToken cancellationToken) =>
        OnHost(route => Interfaces(route).AreRunning(containerId, record), cancellationToken);

    private ForeignTraffic Foreign => new(Path.GetDirectoryName(_netnsDirectory)!);

    private ContainerInterfaces Interfaces(RouteSocket route) => new(route, _netnsDirectory);

    private ContainerRecord Reserve(NetworkPlan plan, string containerId, ContainerRecord known, IReadOnlyList<NetworkJoin> networks)
    {
        var interfaces = known.Interfaces.Select((r, i) => r with { Number = r.Number ?? i }).ToList();
        var asked = networks.Select(n => n.InterfaceName).Where(n => n.Length > 0).ToHashSet();
        foreach (var network in networks.DistinctBy(n => n.NetworkId))
        {
            var number = Enumerable.Range(0, interfaces.Count + 1).First(i => interfaces.TrueForAll(r => r.Number != i));
            interfaces.Add(Reserve(plan, network) with { Number = number, Name = NameOf(network, number, interfaces, asked), GatewayPriority = network.GatewayPriority });
        }
        var record = new ContainerRecord(interfaces);
        var lastHosts = new Dictionary<string, int>(_records.LastHosts);
        foreach (var made in interfaces.Skip(known.Interfaces.Count))
            lastHosts[made.NetworkId] = AddressPool.HostOf(plan.OwnPart(plan.Networks.First(n => n.Id == made.NetworkId)), made.Address);
        Save(_records with { Containers = new Dictionary<string, ContainerRecord>(_records.Containers) { [containerId] = record }, LastHosts = lastHosts });
        return record;
    }

    // Returns the name for a new interface. Returns null if the default name ("eth" and the number) is free, because
    // the record then needs no name.
    private static string? NameOf(NetworkJoin network, int number, List<InterfaceRecord> others, HashSet<string> asked)
    {
        if (network.InterfaceName.Length > 0)
            return network.InterfaceName;
        bool IsFree(string name) => !asked.Contains(name) && others.TrueForAll(r => (r.Name ?? $"eth{r.Number}") != name);
        return IsFree($"eth{number}") ? null : Enumerable.Range(0, int.MaxValue).Select(i => $"eth{i}").First(IsFree);
    }

    private InterfaceRecord Reserve(NetworkPlan plan, NetworkJoin join)
    {
        var network = plan.Networks.FirstOrDefault(n => n.Id == join.NetworkId) ?? throw new InvalidOperationException(
            $"network {join.NetworkId} is not on this node; there are: {string.Join(", ", plan.Networks.Select(n => n.Id))}");
        var part = plan.OwnPart(network);
        var taken = _records.Containers.Values.SelectMany(c => c.Interfaces).Select(i => i.Address)
            .Concat(network.ChosenVirtualIps ?? []).ToHashSet();
        if (join.Address is { } chosen && taken.Contains(chosen))
            throw new AddressTakenException(chosen);
        var address = join.Address ?? AddressPool.Choose(part, taken, _records.LastHosts.GetValueOrDefault(network.Id))
            ?? throw new NetworkFullException(network.Id, part.Addresses().Count);
        return new InterfaceRecord(network.Id, network.Vni, network.Subnet, network.Internal, address, part.Gateway)
        {
            Encrypted = network.Encrypted, Ipv6 = network.Ipv6, MtuLimit = network.MtuLimit,
        };
    }

    private void Detach(RouteSocket route, string containerId, ContainerRecord record)
    {
        Interfaces(route).Remove(containerId, record);
        var rest = new Dictionary<string, ContainerRecord>(_records.Containers);
        rest.Remove(containerId);
        Save(_records with { Containers = rest });
    }

    // A full disk must not keep the ports of new stacks closed. The servers send the plan again after a restart.
    private void SavePlan(NetworkRecords records)
    {
        try
        {
            Save(records);
        }
        catch (IOException)
        {
            Take(records);
        }
    }

    private void Save(NetworkRecords records)
    {
        records.Save(_path);
        Take(records);
    }

    private void Take(NetworkRecords records)
    {
        if (!ReferenceEquals(records.Plan, _records.Plan) && LocalNetworks(records.Plan) is var networks && !networks.SequenceEqual(Networks))
            (Networks, Ipv6) = (networks, new Ipv6Map(networks.Select(n => n.Network)));
        if (!ReferenceEquals(records.Containers, _records.Containers))
            OutwardAddresses = Outward(records);
        _records = records;
    }

    private static LocalNetwork[] LocalNetworks(NetworkPlan? plan) =>
        [.. (plan?.Networks ?? []).Select(n => LocalNetwork(plan!, n))];

    private static LocalNetwork LocalNetwork(NetworkPlan plan, ClusterNetwork network)
    {
        var returning = plan.PeersIn(network).Where(p => p.Peer.OwnAddresses is { Count: > 0 }).ToArray();
        return new(network, plan.OwnPart(network), Addressing.Device(network.Vni))
        {
            Returning = [.. returning.SelectMany(p => p.Part.Ranges)], Nodes = [.. returning.SelectMany(p => p.Peer.OwnAddresses!)],
        };
    }

    private static HashSet<IPAddress> Outward(NetworkRecords records) =>
        [.. records.Containers.Values.Select(c => c.Outward()?.Address).OfType<IPAddress>()];

    private Attachment ToAttachment(string containerId, ContainerRecord record) => new(
        containerId, Path.Combine(_netnsDirectory, containerId), record.Interfaces.ToDictionary(i => i.NetworkId, i => i.Address),
        record.Interfaces.Count > 0 ? record.Interfaces[0].Gateway : null)
    { Outward = (record.Outward() ?? (record.Interfaces.Count > 0 ? record.Interfaces[0] : null))?.Address };
}
