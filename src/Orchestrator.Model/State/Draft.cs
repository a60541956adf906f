using System.Collections.Immutable;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>A copy of the state to which the operations of a change are applied. It is discarded if one of them is
/// refused. Each changed object gets the revision of the change.</summary>
internal sealed class Draft(ClusterState from, ulong revision, ulong term, long nowMs)
{
    private readonly ImmutableSortedDictionary<string, Stack>.Builder _stacks = from.Stacks.ToBuilder();
    private readonly ImmutableSortedDictionary<string, Service>.Builder _services = from.Services.ToBuilder();
    private readonly ImmutableSortedDictionary<string, Network>.Builder _networks = from.Networks.ToBuilder();
    private readonly ImmutableSortedDictionary<string, Node>.Builder _nodes = from.Nodes.ToBuilder();
    private readonly ImmutableSortedDictionary<string, Replica>.Builder _replicas = from.Replicas.ToBuilder();
    private readonly ImmutableSortedDictionary<string, Volume>.Builder _volumes = from.Volumes.ToBuilder();
    private readonly Dictionary<string, Volume> _volumesMade = new(StringComparer.Ordinal);
    private readonly Overlay<ServiceReplicas> _byService = new(from.ByService);
    private readonly Overlay<NodeReplicas> _byNode = new(from.ByNode);
    private readonly HashSet<(string Service, int Slot)> _slotsToSettle = [];
    private readonly HashSet<string> _servicesToSettle = new(StringComparer.Ordinal);
    private readonly HashSet<string> _nodesToRank = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _updated = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _sleepers = new(StringComparer.Ordinal);
    private readonly ImmutableSortedSet<string>.Builder _unsettled = from.Unsettled.ToBuilder();
    private readonly ImmutableSortedSet<NodeRank>.Builder _ranking = from.Ranking.ToBuilder();
    private readonly StateLaws _laws = new(from);
    private ImmutableSortedSet<string> _unsteady = from.Unsteady, _renamed = from.Renamed;
    private Timetable _timetable = from.Timetable;
    private bool _sweepsNetworks;

    /// <summary>The state before the change.</summary>
    public ClusterState Before => from;

    public ulong Revision => revision;

    public long NowMs => nowMs;

    /// <summary>The lowest VXLAN id for new networks.</summary>
    public uint FirstVni { get; init; }

    /// <summary>The cluster's format level before the change. A stored entry must keep the result that
    /// it had in the release of its level.</summary>
    public int Level { get; } = from.FormatLevel;

    public Cluster? Cluster { get; private set; } = from.Cluster;

    public KeptSecrets Secrets { get; } = new(from);

    /// <summary>The tags, manifests and users of the cluster's registry.</summary>
    public RegistryRecords Registry { get; private set; } = from.Registry;

    /// <summary>
    /// The join tokens (except for the permanent ones), the administrators, and the revoked certificates.
    /// </summary>
    public AccessRecords Access { get; set; } = from.Access;

    public AccountRecords Accounts { get; set; } = from.Accounts;

    public AlertBook Alerts { get; set; } = from.Alerts;

    public AuditTrail Audit { get; set; } = from.Audit;

    public ImmutableSortedDictionary<string, StackHistory> Histories { get; private set; } = from.Histories;

    public ImmutableSortedDictionary<string, string> KeptHostnames { get; set; } = from.KeptHostnames;

    public ImmutableSortedDictionary<string, GitSource> Sources { get; set; } = from.Sources;

    public IEnumerable<Stack> Stacks => _stacks.Values;

    public IEnumerable<Stack> RenamedStacks => _renamed.Select(name => _stacks[name]);

    public IEnumerable<Service> Services => _services.Values;

    public IEnumerable<Network> Networks => _networks.Values;

    public IEnumerable<Node> Nodes => _nodes.Values;

    public IEnumerable<Volume> Volumes => _volumes.Values;

    /// <summary>The ids of the services whose rollout this change has completed.</summary>
    public IEnumerable<string> UpdatedServices => _updated;

    /// <summary>The ids of the changed services that have <c>x-orc-sleep</c>, or had it.</summary>
    public IEnumerable<string> ChangedSleepers => _sleepers;

    public IEnumerable<Volume> EditedVolumes => _volumesMade.Values;

    public Stack? Stack(string name) => _stacks.GetValueOrDefault(name);

    public Service? Service(string id) => _services.GetValueOrDefault(id);

    public Network? Network(string id) => _networks.GetValueOrDefault(id);

    public Node? Node(string id) => _nodes.GetValueOrDefault(id);

    public Replica? Replica(string id) => _replicas.GetValueOrDefault(id);

    public Volume? Volume(string name) => _volumes.GetValueOrDefault(name);

    public ServiceReplicas ReplicasOf(string serviceId) => _byService.Get(serviceId) ?? ServiceReplicas.None;

    public NodeReplicas ReplicasOn(string nodeId) => _byNode.Get(nodeId) ?? NodeReplicas.None;

    public void Put(Cluster cluster)
    {
        cluster.Revision = revision;
        Cluster = cluster;
        foreach (var service in _services.Keys)
            SettleLater(service);
    }

    /// <param name="registry">The new tags, manifests and users.</param>
    /// <param name="repository">The changed repository, or empty if only users have changed.</param>
    /// <param name="digests">The changed manifests, including those whose tags have changed.</param>
    public void Put(RegistryRecords registry, string repository = "", params IEnumerable<string> digests)
    {
        Registry = registry;
        _laws.PutManifests(repository, digests);
    }

    public void Put(Stack stack)
    {
        stack.Revision = revision;
        Secrets.Release(Stack(stack.Name));
        Amend(stack);
        _sweepsNetworks = true;
    }

    /// <summary>Replaces the record of a stack whose spec stays. The stack keeps its revision.</summary>
    public void Amend(Stack stack)
    {
        _stacks[stack.Name] = stack;
        _renamed = stack.RenamedTo.Length > 0 ? _renamed.Add(stack.Name) : _renamed.Remove(stack.Name);
    }

    public void RemoveStack(string name)
    {
        Secrets.Release(Stack(name));
        _stacks.Remove(name);
        _renamed = _renamed.Remove(name);
        _sweepsNetworks = true;
    }

    /// <summary>Replaces the list of a stack's applies. Null removes it.</summary>
    public void Put(string stack, StackHistory? history)
    {
        static IEnumerable<string> VersionsIn(StackHistory? history) =>
            history?.Applies.SelectMany(apply => apply.Spec.Services).SelectMany(SecretUsers.VersionsIn)
                .Concat(SecretUsers.TextsIn(history)) ?? [];
        Secrets.Follow(VersionsIn(Histories.GetValueOrDefault(stack)), VersionsIn(history));
        Histories = history is null ? Histories.Remove(stack) : Histories.SetItem(stack, history);
    }

    public void Put(Service service)
    {
        service.Revision = revision;
        _sweepsNetworks = true;
        if (service.Sleep is not null || service.Spec?.Sleep is not null)
            _sleepers.Add(service.Id);
        if (Service(service.Id) is { } before && before.SpecRevision != service.SpecRevision)
            StartFailures.Forget(this, service.Id);
        Load(service);
    }

    /// <summary>Adds a service from a snapshot. It keeps the revision that it has in the snapshot, because its last
    /// change was earlier.</summary>
    public void Load(Service service)
    {
        _timetable = _timetable.With(_services.GetValueOrDefault(service.Id), service);
        Secrets.Follow(Service(service.Id), service);
        _services[service.Id] = service;
        _laws.Put(service);
        SettleLater(service.Id);
    }

    public void Remove(Service service)
    {
        _timetable = _timetable.With(_services.GetValueOrDefault(service.Id), null);
        Secrets.Follow(Service(service.Id), null);
        StartFailures.Forget(this, service.Id);
        _services.Remove(service.Id);
        _laws.RemoveService(service.Id);
        _sweepsNetworks = true;
        _servicesToSettle.Add(service.Id);
    }

    public void Put(Network network)
    {
        network.Revision = revision;
        _networks[network.Id] = network;
        _laws.Put(network);
    }

    public void RemoveNetwork(string id) => _networks.Remove(id);

    /// <summary>Returns a copy of the volume's record, which the change may modify. If there is no record, it is
    /// created. Records that list no copy of the volume on any node are removed at the end of the change.</summary>
    public Volume Edit(string name, string stack = "")
    {
        if (_volumesMade.TryGetValue(name, out var made))
            return made;
        made = Volume(name)?.Clone() ?? new Volume { Name = name, Stack = stack };
        made.Revision = revision;
        return _volumesMade[name] = _volumes[name] = made;
    }

    /// <summary>Replaces the record of a volume whose copies stay. The volume keeps its revision.</summary>
    public void Amend(Volume volume)
    {
        _volumes[volume.Name] = volume;
        if (_volumesMade.ContainsKey(volume.Name))
            _volumesMade[volume.Name] = volume;
    }

    public void Put(Node node)
    {
        node.Revision = revision;
        Load(node);
        SettleLater(ReplicasOn(node.Id));
        SettleGlobal();
    }

    public void Load(Node node)
    {
        _nodes[node.Id] = node;
        _unsteady = node.IsSilent() || node.Absence is not null || node.Condition?.Empties == true
            || node.Room?.LacksMemory == true ? _unsteady.Add(node.Id) : _unsteady.Remove(node.Id);
        _laws.Put(node);
        _nodesToRank.Add(node.Id);
    }

    public void RemoveNode(string id)
    {
        _nodes.Remove(id);
        _unsteady = _unsteady.Remove(id);
        _laws.RemoveNode(id);
        _nodesToRank.Add(id);
        SettleLater(ReplicasOn(id));
        SettleGlobal();
    }

    public void Put(Replica replica)
    {
        replica.Revision = revision;
        Load(replica);
    }

    public void Load(Replica replica)
    {
        Secrets.Follow(Replica(replica.Id), replica);
        Prepare(Replica(replica.Id), replica);
        _replicas[replica.Id] = replica;
        _laws.Put(replica);
        _byService.Set(replica.ServiceId, ReplicasOf(replica.ServiceId).Put(replica));
        if (replica.IsPlaced())
            Put(replica.NodeId, ReplicasOn(replica.NodeId).Put(replica));
        _slotsToSettle.Add((replica.ServiceId, replica.Slot));
    }

    /// <summary>Tells a replica to stop. A replica without a node ends at once, because no agent has to stop it.
    /// </summary>
    public void Stop(Replica replica, string message = "", ReplicaReason reason = ReplicaReason.None)
    {
        if (replica.Desired == DesiredState.DesiredShutdown)
            return;
        var next = replica.Copy();
        next.Desired = DesiredState.DesiredShutdown;
        if (message.Length > 0)
            (next.Message, next.Reason) = (message, reason);
        if (!replica.IsPlaced() && replica.IsLive())
            next.Observed = new Observed { State = ReplicaState.Shutdown, FinishedMs = nowMs };
        Put(next);
    }

    public void Remove(Replica replica)
    {
        Secrets.Follow(Replica(replica.Id), null);
        Prepare(Replica(replica.Id), null);
        _replicas.Remove(replica.Id);
        var rest = ReplicasOf(replica.ServiceId).Remove(replica);
        _byService.Set(replica.ServiceId, rest.Slots.IsEmpty ? null : rest);
        if (replica.IsPlaced())
            Put(replica.NodeId, ReplicasOn(replica.NodeId).Remove(replica));
        _sweepsNetworks = true;
        _slotsToSettle.Add((replica.ServiceId, replica.Slot));
    }

    /// <summary>Notes that the rollout of the service is complete, so that the services that depend on it can be
    /// restarted.</summary>
    public void NoteUpdated(Service service) => _updated.Add(service.Id);

    /// <summary>Makes <see cref="Finish"/> remove networks that nothing uses any more.</summary>
    public void SweepLater() => _sweepsNetworks = true;

    /// <summary>Makes the changes that follow from the operations, such as the removal of unused networks. It must be
    /// called after all operations.</summary>
    public void Finish()
    {
        SweepNetworks();
        _volumes.RemoveRange(_volumesMade.Values.Where(v => v.Copies.Count == 0).Select(v => v.Name));
        Secrets.Sweep(IsListed);
        foreach (var (serviceId, slot) in _slotsToSettle)
            UpdateSettled(serviceId, slot);
        foreach (var id in _servicesToSettle)
            if (Service(id) is not { } service || ReplicasOf(id).IsSettled(service, new AskedSlots(service, _nodes.Values, Cluster)))
                _unsettled.Remove(id);
            else
                _unsettled.Add(id);
        foreach (var id in _nodesToRank)
            Rank(id);
    }

    private void UpdateSettled(string serviceId, int slot)
    {
        _servicesToSettle.Add(serviceId);
        var replicas = ReplicasOf(serviceId);
        if (replicas.Slots.TryGetValue(slot, out var inSlot))
            _byService.Set(serviceId,
                replicas.WithSettled(slot, Settlement.IsSettled(inSlot, slot, Service(serviceId), Node, Cluster)));
    }

    private void Rank(string nodeId)
    {
        var before = NodeRank.Of(from.Nodes.GetValueOrDefault(nodeId), from.ReplicasOn(nodeId));
        var after = NodeRank.Of(Node(nodeId), ReplicasOn(nodeId));
        if (before == after)
            return;
        if (before is { } old)
            _ranking.Remove(old);
        if (after is { } rank)
            _ranking.Add(rank);
    }

    /// <summary>Removes the networks that a stack's spec no longer lists. A network stays until no service and no
    /// replica uses it.</summary>
    private void SweepNetworks()
    {
        if (!_sweepsNetworks)
            return;
        foreach (var network in _networks.Values.Where(n => n.Stack.Length > 0 && !IsListed(n)).ToList())
            if (!IsUsed(network.Id))
                _networks.Remove(network.Id);
    }

    public ClusterState ToState(Answers answered) => new()
    {
        Revision = revision,
        Term = term,
        Cluster = Cluster,
        Stacks = _stacks.ToImmutable(),
        Services = _services.ToImmutable(),
        Networks = _networks.ToImmutable(),
        Nodes = _nodes.ToImmutable(),
        Replicas = _replicas.ToImmutable(),
        Volumes = _volumes.ToImmutable(),
        ByService = _byService.ToImmutable(),
        ByNode = _byNode.ToImmutable(),
        Ranking = _ranking.ToImmutable(),
        Unsettled = _unsettled.ToImmutable(),
        Unsteady = _unsteady,
        Renamed = _renamed,
        Timetable = _timetable,
        Answered = answered,
        Secrets = Secrets.ToImmutable(),
        SecretUses = Secrets.UsesToImmutable(),
        Registry = Registry,
        Access = Access,
        Accounts = Accounts,
        Audit = Audit,
        Alerts = Alerts,
        Histories = Histories,
        KeptHostnames = KeptHostnames,
        Sources = Sources,
        BrokenLaws = _laws.Broken(this),
    };

    private void Put(string nodeId, NodeReplicas held)
    {
        if (ReplicasOn(nodeId) is var before && (before.Live, before.SizeBytes) != (held.Live, held.SizeBytes))
            _nodesToRank.Add(nodeId);
        _byNode.Set(nodeId, held.IsEmpty ? null : held);
    }

    private void Prepare(Replica? before, Replica? after)
    {
        var (old, next) = (PreparingNodeOf(before), PreparingNodeOf(after));
        if (old.Length > 0 && old != next)
            Put(old, ReplicasOn(old).EndPreparing(before!.Id));
        if (next.Length > 0)
            Put(next, ReplicasOn(next).Prepare(after!));
    }

    private static string PreparingNodeOf(Replica? replica) => replica?.IsPreparing() == true ? replica.Preparation.NodeId : "";

    // A global service has one replica on each node. So when the nodes change, the reconciler must check all global
    // services again.
    private void SettleGlobal()
    {
        foreach (var service in _services.Values.Where(s => s.Spec.Mode == ServiceMode.Global))
            _servicesToSettle.Add(service.Id);
    }

    private void SettleLater(string serviceId)
    {
        _servicesToSettle.Add(serviceId);
        foreach (var slot in ReplicasOf(serviceId).Slots.Keys)
            _slotsToSettle.Add((serviceId, slot));
    }

    private void SettleLater(NodeReplicas replicas)
    {
        foreach (var replica in replicas.All.Values)
            _slotsToSettle.Add((replica.ServiceId, replica.Slot));
    }

    private bool IsListed(Network network) =>
        Stack(network.Stack)?.Spec.Networks.Any(n => !n.External && NetworkNames.IdOf(network.Stack, n) == network.Id) ?? false;

    // A stack that is applied in parts gets its secrets before the services that use them. A preview keeps a generated
    // value while no service uses it.
    private bool IsListed(Secret secret) => Stack(secret.Stack) is { } stack && stack.Spec.Secrets.Any(
        listed => listed.Version == secret.Version && (stack.Series is not null || listed.Generate));

    // Returns whether a service of any stack uses the network. Services with a virtual IP there are checked first,
    // because a search through all replicas takes longer.
    private bool IsUsed(string network) =>
        _services.Values.Any(s => s.VirtualIps.ContainsKey(network))
        || NetworkUsers.HasUnclaimed(_nodes.Values, network)
        || _services.Values.Any(s => NetworkUsers.IsOn(s, ReplicasOf(s.Id), network));
}
