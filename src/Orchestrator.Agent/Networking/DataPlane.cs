using System.Net;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Routes;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Nfs;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// Applies the networks and endpoints that the leader assigned to this node, in an order that does not interrupt
/// traffic. The assignments are saved in a file, so that a restarted agent needs no server.
/// </summary>
internal sealed class DataPlane : IDataPlane, IDisposable
{
    private volatile IReadOnlyList<string> _refused = [];
    private readonly IPAddress _underlay;
    private readonly EndpointTable _table;
    private readonly DnsServer _dns;
    private readonly InnerRoutes _innerRoutes;
    private readonly AssignedNetworks _assigned = new();
    private readonly NodeContainers _containers = new();
    private readonly GuestList _guests = new();
    private readonly KeptNetworks _kept;
    private readonly SemaphoreSlim _planning = new(1, 1);

    // The networks for NFS that this node has needed, by their ids.
    private readonly HashSet<string> _nfs = [];

    /// <summary>Creates the data plane. It saves the assignments in the file <paramref name="path"/>. Other nodes send
    /// the traffic of containers to the address <paramref name="underlay"/> of this node.</summary>
    public DataPlane(
        string path, IPAddress underlay, NodeNetworks networks, EndpointTable table, DnsServer dns, Ingress http,
        Ipv6Ports ipv6)
    {
        (_underlay, _table, _dns, _kept, Networks) = (underlay, table, dns, new(path), networks);
        (_innerRoutes, Http) = (http.Inner, http);
        Publisher = new(_assigned, _containers, _guests, networks, table, dns, http, ipv6);
        Drainer = new(networks, table);
        Egress = new EgressGuard(dns.Host, TimeProvider.System);
        Bridges = new(Path.Combine(Path.GetDirectoryName(path)!, "bridge-networks"));
    }

    public NodeNetworks Networks { get; }

    public Ingress Http { get; }

    public BridgeNetworks Bridges { get; }

    /// <inheritdoc cref="DockerSettings.BridgeSubnet"/>
    public IPNetwork? BridgeSubnet { get; init; }

    public EndpointPublisher Publisher { get; }

    public ConnectionDrainer Drainer { get; }

    public EgressGuard Egress { get; }

    public AddressWaits Addresses { get; } = new();

    /// <summary>Called when a container that a user started with `orc run` joins or leaves a network of the
    /// cluster.</summary>
    public Action GuestsChanged { get; init; } = () => { };

    /// <summary>The UDP port on which this node receives the containers' traffic from other nodes, as VXLAN
    /// packets.</summary>
    public ushort DataPort { get; init; }

    /// <summary>The number that the leader gave to this node. It is 0 until then.</summary>
    public int NodeNumber { get; set; }

    /// <summary>Messages about the published ports and routes that do not work on this node, with the reason.</summary>
    public IReadOnlyList<string> Troubles => [.. Publisher.Troubles, .. _refused];

    /// <summary>The MTU of the interface through which the containers' traffic leaves, or 0 if it is unknown.</summary>
    public int Mtu { get; init; }

    /// <summary>This node's part if the cluster sends all traffic through WireGuard.</summary>
    public FullTunnel FullTunnel { get; init; } = new FullTunnel(ImagePort: 0, IsOutboundOnly: false, Relay: 0);

    /// <inheritdoc cref="RelayChoice.CandidatesAmong"/>
    public IReadOnlyList<int>? RelayCandidates =>
        _assigned.AllInTunnel ? RelayChoice.CandidatesAmong(_assigned.Peers) : null;

    /// <summary>Returns the addresses of the servers.</summary>
    public Func<IReadOnlyList<IPAddress>> Servers { get; init; } = () => [];

    /// <summary>Ports that programs of this machine listen on.</summary>
    public ProgramPorts Programs => Publisher.Programs;

    /// <summary>The ports that the cluster itself needs. Services cannot publish them.</summary>
    public ClusterPorts ClusterPorts => _assigned.ClusterPorts;

    public IReadOnlyList<Network> ClusterNetworks => _assigned.Networks;

    /// <summary>Returns the paths to the other nodes that are not lost.</summary>
    public IEnumerable<PeerPath> FindPeerPaths() => PeerPath.To(
        _assigned.Peers.Where(peer => peer.Number != NodeNumber && !peer.Lost), _assigned.Endpoints,
        [.. Networks.Networks.Select(each => each.Network).Where(n => !n.IsLocal && !NfsNetworks.IsOne(n.Id))],
        _assigned.AllInTunnel);

    /// <summary>Restores the networks and endpoints that were saved before the agent restarted.</summary>
    public async Task RecoverAsync(IEnumerable<(Assignment Replica, Attachment Attachment)> replicas)
    {
        foreach (var (replica, attachment) in replicas)
        {
            await Egress.AdoptAsync(replica, attachment);
            Put(replica, attachment, isStarting: false);
            await _innerRoutes.ServeAsync(replica.Stack, attachment);
        }
        _nfs.UnionWith(Networks.Attachments.SelectMany(each => each.Addresses.Keys).Where(NfsNetworks.IsOne));
        (NodeNumber, var kept) = _kept.Load();
        foreach (var assignments in kept)
            _assigned.Merge(assignments);
        // Do not fail if the saved networks are invalid, because the agent must start. Skip them, because the leader
        // soon sends the current ones.
        if (Plan() is var plan && Addressing.Refusal(plan) is null)
            await EnsureAsync(plan);
        await Publisher.PublishAsync(whole: true, [], []);
    }

    /// <summary>Applies the networks and endpoints of the assignments. Call this before you apply their replicas, so
    /// that a replica gets no new connections when it stops.</summary>
    /// <returns>Whether the assignments contain networks or endpoints.</returns>
    public async Task<bool> ApplyAsync(IReadOnlyList<Assignments> all, CancellationToken cancellationToken)
    {
        await Egress.ChangeListsAsync(all);
        var plan = all.Any(AssignedNetworks.ChangesPlan);
        string[] services = [.. all.SelectMany(AssignedNetworks.NamedIn).Distinct(StringComparer.Ordinal)];
        if (!plan && services.Length == 0)
            return false;
        await _planning.WaitAsync(CancellationToken.None);
        try
        {
            await ApplyAsync(all, plan, services, cancellationToken);
        }
        catch
        {
            _kept.NoteMissed();
            throw;
        }
        finally
        {
            _planning.Release();
        }
        _kept.Save(NodeNumber, all, _assigned);
        return true;
    }

    private async Task ApplyAsync(
        IReadOnlyList<Assignments> all, bool plan, string[] services, CancellationToken cancellationToken)
    {
        var (lost, chosen) = (_assigned.LostNodes, ChosenVirtualIps(services));
        foreach (var assignments in all)
            _assigned.Merge(assignments);
        if (plan || !chosen.SetEquals(ChosenVirtualIps(services)))
            await EnsureAsync(Plan(), cancellationToken);
        await Publisher.PublishAsync(all.Any(a => a.Whole), services, []);
        if (NetworkPlanner.RangesOf(_assigned.LostNodes.Except(lost), Networks.Networks) is { Length: > 0 } gone)
            await _table.ResetConnectionsAsync(gone);
    }

    /// <summary>Restores the agent's devices, routes and rules that other programs removed. A firewall that is loaded
    /// again removes all rules, and systemd-networkd removes routing rules that it does not know.</summary>
    public async Task MendAsync(CancellationToken cancellationToken)
    {
        await Networks.MendAsync(cancellationToken);
        await Publisher.PublishAsync(whole: false, [], []);
        // This comes last, because replicas with an egress list must stay cut off until all other rules are back.
        await Egress.MendAsync();
    }

    public async Task UseRelayAsync(int relay, CancellationToken cancellationToken)
    {
        await _planning.WaitAsync(cancellationToken);
        try
        {
            await EnsureAsync(Plan(relay), cancellationToken);
        }
        finally
        {
            _planning.Release();
        }
    }

    /// <summary>Adds a network for NFS. Most nodes never need one, so it is in the plan only from now on.</summary>
    public async Task UseNfsAsync(bool isEncrypted, CancellationToken cancellationToken)
    {
        await _planning.WaitAsync(cancellationToken);
        try
        {
            var id = NfsNetworks.IdOf(isEncrypted);
            if (_nfs.Add(id) || Networks.Networks.All(each => each.Network.Id != id))
                await EnsureAsync(Plan(), cancellationToken);
        }
        finally
        {
            _planning.Release();
        }
    }

    public async Task ChangeBridgesAsync(Action change)
    {
        await _planning.WaitAsync();
        var before = Bridges.All;
        try
        {
            change();
            await EnsureAsync(Plan());
            await Publisher.PublishAsync(whole: false, [], []);
        }
        catch when (!ReferenceEquals(before, Bridges.All))
        {
            // A network that the kernel refuses would otherwise block all later plans.
            Bridges.Save(before);
            await EnsureAsync(Plan());
            throw;
        }
        finally
        {
            _planning.Release();
        }
    }

    public bool IsPublished(Protocol protocol, string hostIp, int port, string except) =>
        Publisher.IsPublished(protocol, hostIp, port, except);

    public Task<Attachment> AwaitAddressesAsync(Func<Task<Attachment>> attach, CancellationToken cancellation) =>
        Addresses.RunAsync(attach, _ => { }, cancellation);

    /// <summary>Publishes the ports and names of a container that a user started on this node.</summary>
    public Task PublishLocalAsync(Attachment attachment, LocalRecord container)
    {
        var ports = container.Ports.Select(port => HostPort.Of(port, attachment.Outward!)).ToList();
        _containers.Put(attachment.ContainerId, new PublishedContainer(ports, new Dictionary<string, IPAddress>()));
        _guests.Put(attachment, container);
        foreach (var address in attachment.Addresses.Values)
        {
            _dns.SetLinks(address, LocalNetworks.LinksOf(container.Spec));
            if (container.Spec.Container.Dns is { Count: > 0 } servers)
                _dns.SetServers(address, [.. servers.Select(SpecMeaning.NameServer)]);
        }
        _dns.Serve(attachment);
        GuestsChanged();
        return Publisher.PublishAsync(whole: false, [], [attachment.ContainerId]);
    }

    public async Task ServeStepAsync(Attachment attachment, IReadOnlyList<string>? egress)
    {
        var spec = new ServiceSpec { DemandedEgress = egress is null ? null : new EgressList { Allowed = { egress } } };
        var step = new Assignment { ReplicaId = attachment.ContainerId, ServiceId = "builds", Spec = spec };
        await Egress.LimitAsync(step, attachment);
        _dns.Serve(attachment, Egress.FindForwarder(attachment.ContainerId));
        await _dns.UpdateAsync(new Dictionary<string, ServiceEndpoint?>());
    }

    public bool IsInner(IPAddress address) => Egress.IsInner(address);

    public async Task UnpublishLocalAsync(string id)
    {
        _containers.Remove(id);
        if (!_guests.Remove(id))
            return;
        GuestsChanged();
        await Publisher.PublishAsync(whole: false, [], [id]);
    }

    /// <summary>
    /// Creates the report to the leader about containers of `orc run` on the cluster's networks, and about networks
    /// without a free address on this node.
    /// </summary>
    public GuestReport Guests() =>
        new() { Guests = { _guests.OnClusterNetworks() }, FullNetworks = { Addresses.FullNetworks } };

    /// <summary>Publishes a replica's ports and sets the rules about its callers. Call this before the replica starts,
    /// so that callers which are not allowed never reach it, and its egress lists apply to its first packet.</summary>
    public async Task PublishOnNodeAsync(Assignment replica, Attachment attachment)
    {
        await _innerRoutes.ServeAsync(replica.Stack, attachment);
        await Egress.LimitAsync(replica, attachment);
        Put(replica, attachment, isStarting: FindEndpoint(replica.ServiceId)?.Sleep is not null);
        await Publisher.PublishAsync(whole: false, [], [replica.ReplicaId]);
    }

    /// <summary>Lets a replica refuse connections, see <see cref="PublishedContainer.IsStarting"/>.</summary>
    public Task EndStartAsync(string replicaId) =>
        _containers.EndStart(replicaId) ? Publisher.PublishAsync(whole: false, [], [replicaId]) : Task.CompletedTask;

    /// <summary>Returns the service as the leader has sent it, or null if it has no endpoint.</summary>
    public ServiceEndpoint? FindEndpoint(string serviceId) => _assigned.Find(serviceId);

    /// <summary>Stops sending requests from this node to an ended replica. The leader may not know yet that the replica
    /// has ended, and still list it as a backend.</summary>
    public Task EndOnNodeAsync(Assignment replica)
    {
        _containers.NoteEnded(replica);
        return Publisher.PublishAsync(whole: false, [replica.ServiceId], []);
    }

    /// <summary>Releases the addresses of a container that ended.</summary>
    public async Task DetachAsync(string id)
    {
        var addresses = Networks.Find(id)?.Addresses.Values.ToArray() ?? [];
        foreach (var address in addresses)
            _dns.Forget(address);
        if (_containers.Remove(id))
            await Publisher.PublishAsync(whole: false, [], [id]);
        _innerRoutes.Leave(id);
        await _dns.LeaveAsync(id);
        await Egress.ReleaseAsync(id);
        await Networks.DetachAsync(id);
        Drainer.ResetSoonAsync(addresses).Detach();
    }

    /// <summary>Returns the name of a container of `orc run`, or the service of a replica.</summary>
    public string NameOf(string containerId) => _guests.Find(containerId) is { } guest ? guest.Name
        : _containers.Find(containerId)?.ServiceId is { Length: > 0 } service ? service : containerId;

    /// <summary>Returns whether at least one replica of the service gets traffic.</summary>
    public bool IsServed(string serviceId) =>
        _assigned.Find(serviceId)?.Networks.Any(n => n.Backends.Count > 0) ?? false;

    /// <summary>Forgets an ended replica. Call this when the leader no longer lists the replica as a backend. If it
    /// were forgotten earlier, this node would send it requests again.</summary>
    public void Forget(string replicaId) => _containers.ForgetEnded(replicaId);

    public void Dispose()
    {
        Publisher.Dispose();
        Egress.Dispose();
        _planning.Dispose();
    }

    private Task EnsureAsync(NetworkPlan plan, CancellationToken cancellationToken = default) =>
        Egress.FollowAsync(plan, () => Networks.EnsureAsync(plan, cancellationToken));

    private void Put(Assignment replica, Attachment attachment, bool isStarting)
    {
        var servers = ReplicaAddresses.NameServers(replica);
        _dns.Serve(attachment, Egress.FindForwarder(replica.ReplicaId));
        foreach (var address in attachment.Addresses.Values)
        {
            _dns.SetStack(address, replica.Stack);
            _dns.SetReplica(address, new(replica.ReplicaId, replica.ServiceId, attachment.Addresses));
            if (servers.Count > 0)
                _dns.SetServers(address, servers);
        }
        _containers.Put(replica, attachment, isStarting);
    }

    private IReadOnlySet<(string NetworkId, string Address)> ChosenVirtualIps(IEnumerable<string> services) =>
        NetworkPlanner.ChosenVirtualIps(_assigned, services.Select(_assigned.Find).OfType<ServiceEndpoint>());

    private NetworkPlan Plan(int? relay = null)
    {
        var node = new PlannedNode(NodeNumber, _underlay, DataPort, Networks.TunnelKey is not null, Ipv6.IsHere)
        {
            Mtu = Mtu, FullTunnel = FullTunnel with { Relay = relay ?? Networks.Relay },
        };
        var shared = WithoutHarmful(
            [.. NetworkPlanner.NetworksOf(_assigned, node), .. NetworkPlanner.NfsNetworksOf(_assigned, node, _nfs)]);
        ClusterNetwork[] all = [.. shared, .. BridgesBeside(shared)];
        var own = MachineNetwork.Choose(Networks.Networks.Select(n => n.Network), all, Servers(), BridgeSubnet);
        return NetworkPlanner.Plan(_assigned, node, own is null ? all : [.. all, own]);
    }

    // The cluster's networks win, because other nodes send traffic to them.
    private IEnumerable<ClusterNetwork> BridgesBeside(IReadOnlyList<ClusterNetwork> shared)
    {
        var overlaps = Bridges.All.Select(BridgeNetworks.PlanOf)
            .ToLookup(bridge => shared.Any(network => MachineNetwork.Overlap(network.Subnet, bridge.Subnet)));
        _refused =
        [
            .. _refused, .. overlaps[true].Select(n => $"bridge network {BridgeNetworks.NameOf(n.Id)} is not set up, "
                + $"because the cluster uses its subnet {n.Subnet}; remove it with `docker network rm`"),
        ];
        return overlaps[false];
    }

    // The routes of a network that contains a server would cut this node off, and nobody could remove them.
    private IReadOnlyList<ClusterNetwork> WithoutHarmful(IReadOnlyList<ClusterNetwork> networks)
    {
        var harmful = networks.Where(network => Servers().Any(network.Subnet.Contains)).ToList();
        _refused = harmful.ConvertAll(n => $"network {n.Id} is not set up here, because its subnet {n.Subnet} contains "
            + "the address of a server; give the network another name or subnet");
        return [.. networks.Except(harmful)];
    }
}
