using Orchestrator.Model.Fencing;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <summary>Collects the operations of one reconciliation, in the order in which they must be applied. Replicas that
/// need a node are placed together at the end.</summary>
internal sealed class Round(ClusterState state, long nowMs, ulong seed)
{
    private readonly GpuChoices _gpus = new GpuChoices();
    private readonly List<Operation> _operations = [];
    private readonly Dictionary<string, Operation> _messages = new(StringComparer.Ordinal);
    private readonly List<Wanted> _wanted = [];
    private readonly HashSet<string> _toPlace = new(StringComparer.Ordinal);
    private readonly HashSet<string> _leaving = new(StringComparer.Ordinal);
    private readonly VolumePlaces _volumes = new(state.At(nowMs));
    private readonly List<Pinned> _pinned = [];
    private readonly HashSet<string> _newIds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ulong> _rolledBack = new(StringComparer.Ordinal);
    private readonly List<Wanted> _delayed = [];
    private KeptRoom? _kept;
    private Preemption _preemption = null!;

    public ClusterState State => state;

    public long NowMs => nowMs;

    public IReadOnlyList<Operation> Operations => _operations;

    /// <summary>The number of operations, and of replicas that are still to be placed.</summary>
    public int Count => _operations.Count + _wanted.Count;

    public long? WakeMs { get; private set; }

    public MissingNodes Missing { get; } = new(state, nowMs);

    public MemberTurns MemberTurns => field ??= new MemberTurns(state, _leaving);

    public string NewId(string serviceId, int slot)
    {
        var id = SeedHash.Id(seed, state.Revision, serviceId, slot);
        // The id is computed from the service and the slot. During a blue-green rollout, two versions may get a replica
        // in the same slot, and these need different ids.
        return _newIds.Add(id) ? id : SeedHash.Id(~seed, state.Revision, serviceId, slot);
    }

    public void WakeAt(long timeMs) => WakeMs = Math.Min(WakeMs ?? long.MaxValue, timeMs);

    public void Orphan(Replica replica)
    {
        if (_leaving.Add(replica.Id))
            _operations.Add(new() { OrphanReplica = new() { ReplicaId = replica.Id } });
    }

    /// <summary>Returns true if the time has passed. If not, the leader reconciles again at that time.</summary>
    public bool IsPast(long timeMs)
    {
        if (timeMs <= nowMs)
            return true;
        WakeAt(timeMs);
        return false;
    }

    /// <param name="replica">The replica that must stop.</param>
    /// <param name="why">The reason to show to users, or null if the replica stops because the spec no longer asks for
    /// it.</param>
    public void Shut(Replica replica, Explanation? why = null)
    {
        why ??= Explanation.None;
        _leaving.Add(replica.Id);
        _operations.Add(new()
        {
            SetDesired = new()
            {
                ReplicaId = replica.Id,
                Desired = DesiredState.DesiredShutdown,
                Message = why.Message,
                Reason = why.Reason,
            },
        });
    }

    /// <summary>Returns whether this reconciliation stops the replica before it had a node. Such a replica leaves no
    /// record.</summary>
    public bool IsGone(Replica replica) => !replica.IsPlaced() && _leaving.Contains(replica.Id);

    /// <summary>Returns whether a replica may stop before its successor runs, by <c>x-orc-min-available</c> and
    /// the other members of its system. If not, the method writes the reason into the replica's message.</summary>
    public bool MayGo(Service service, Replica replica)
    {
        if (StaysForData(service, replica))
            return false;
        // No successor can come while a whole site shuts down.
        if (IsUrgent(replica) && state.Ranking.Count == 0)
            return true;
        var wait = !DisruptionBudget.Allows(state, service, replica, _leaving)
            ? DisruptionBudget.Explain(state, service)
            : IsUrgent(replica) ? null : MemberTurns.FindWait(service, replica);
        if (wait is not null)
            Explain(replica, Explanation.KeptAvailable(wait));
        return wait is null;
    }

    /// <summary>Returns whether the replica runs on until its volumes have moved, and writes that into its message.
    /// </summary>
    public bool StaysForData(Service service, Replica replica)
    {
        if (FindDeparture(service, replica) is not { } departure || departure.From.Id != replica.NodeId)
            return false;
        Explain(replica, departure.Explain());
        return true;
    }

    public void Remove(Replica replica) => _operations.Add(new() { RemoveReplica = new() { ReplicaId = replica.Id } });

    public void Reap(Service service) => _operations.Add(new() { ReapService = new() { ServiceId = service.Id } });

    public void SetRollout(Service service, RolloutState state, string message) => _operations.Add(new()
    {
        SetRollout = new() { ServiceId = service.Id, SpecRevision = service.SpecRevision, State = state, Message = message },
    });

    /// <summary>Plans the rollback of the service to the last version whose rollout was completed.</summary>
    /// <returns>The service as it is afterwards, for further decisions.</returns>
    public Service RollBack(ServiceReturn way, string reason)
    {
        var (service, rollback) = (way.Service, way.ToOperation(reason));
        _operations.Add(new Operation { SetRollout = rollback });
        var next = service.Clone();
        Rollouts.Return(next, way.Target, reason, nowMs, state.FormatLevel);
        next.Rollout.Skipped = rollback.SkippedJobs.Contains(service.Id);
        _rolledBack[service.Id] = next.SpecRevision;
        return next;
    }

    public void Do(Operation operation) => _operations.Add(operation);

    /// <summary>Sets the replica's message. If one reconciliation sets several, only the last one is written. Otherwise
    /// the messages would replace each other in every reconciliation, and the state would change all the
    /// time.</summary>
    public void Explain(Replica replica, Explanation why)
    {
        if (_messages.Remove(replica.Id, out var earlier))
            _operations.RemoveAt(_operations.FindLastIndex(o => ReferenceEquals(o, earlier)));
        if (replica.Message != why.Message || replica.Reason != why.Reason)
            _operations.Add(_messages[replica.Id] = new()
            {
                SetMessage = new() { ReplicaId = replica.Id, Message = why.Message, Reason = why.Reason },
            });
    }

    /// <summary>Asks for a node at the end of the reconciliation. A second call for the same replica has no
    /// effect.</summary>
    public void Place(Wanted wanted)
    {
        if (_toPlace.Add(wanted.Replica.Id))
            _wanted.Add(wanted);
    }

    /// <summary>Moves the replica to the node: creates a new replica of its slot there. The old one stops when the new
    /// one has run for some time.</summary>
    public void MoveTo(Service service, Replica replica, Node node)
    {
        _operations.Add(new() { YieldReplica = new() { ReplicaId = replica.Id } });
        var successor = new Replica { Id = NewId(service.Id, replica.Slot), ServiceId = service.Id, Slot = replica.Slot, SpecRevision = service.SpecRevision, Spec = service.Spec };
        Assign(new(service, successor, IsNew: true, IsFirstStart: false, Only: null, [replica]), node.Id);
    }

    public void Stay(Replica replica) => _operations.Add(new() { YieldReplica = new() { ReplicaId = replica.Id, Stays = true } });

    /// <summary>Leaves the replica without a node and explains why. If the replica is new, it is created without a
    /// node.</summary>
    public void Hold(Wanted wanted, Explanation why)
    {
        if (why.Reason == ReplicaReason.NoNode && FindDeparture(wanted.Service, wanted.Replica)?.Explain() is { } data)
            why = data.Reason == ReplicaReason.DataMoves ? data : Explanation.NoNode(data.Message);
        if (!wanted.IsNew)
            Explain(wanted.Replica, why);
        else
            Create(wanted, "", why.With(ChosenLast(wanted)));
    }

    private VolumeDeparture? FindDeparture(Service service, Replica replica) =>
        _volumes.FindDeparture(service, PlacementRules.For(service, replica), replica.Slot);

    // Explains to users why the next attempt is made on another node.
    private string ChosenLast(Wanted wanted) => wanted.Replica.NotBeforeMs > nowMs && LastNode(wanted) is { } node
        && StartFailures.ComesLast(node, wanted.Service.Id, nowMs)
        && state.Ranking.Any(rank => !StartFailures.ComesLast(state.Nodes[rank.NodeId], wanted.Service.Id, nowMs))
        ? $"; {node.Hostname} is the last choice now, because replicas failed to start there"
        : "";

    /// <summary>Holds a replica that will ask for a node at the given time.</summary>
    public void Delay(Wanted wanted, long untilMs, Explanation why)
    {
        WakeAt(untilMs);
        Hold(wanted, why);
        _delayed.Add(wanted);
    }

    /// <summary>Returns a scheduler that leaves the waiting slots their room. Call it after all have asked for a node.
    /// </summary>
    public Scheduler CreateScheduler(ClusterState seen) => new Scheduler(seen.At(nowMs))
    {
        ChosenGpus = state.FormatLevel >= FormatLevel.Eighth ? _gpus : null,
        Kept = _kept ??= new KeptRoom(
            state, _wanted.Concat(_delayed),
            state.Nodes.Values.Any(node => node.MovesVolumes)
                ? _volumes.Departures.Where(departure => departure.From.MovesVolumes) : []),
    };

    public void PlaceAll()
    {
        // The reconciliation may have stopped replicas that were still to be placed. They need no node any more.
        _wanted.RemoveAll(w => !w.IsNew && IsGone(w.Replica));
        if (_wanted.Count == 0)
            return;
        _wanted.RemoveAll(HoldAtGate);
        foreach (var alike in _wanted.Where(w => w.IsFirstStart).GroupBy(w => (w.Service.Id, VersionOf(w))).ToList())
            HoldWaiting(alike.ToList());
        var scheduler = CreateScheduler(state);
        _preemption = new(state, scheduler, _leaving, _rolledBack.Keys);
        // Large replicas come first, because small ones fit into the gaps that they leave.
        var bySize = Wanted.Alike(_wanted).OrderByDescending(alike => alike[0].Service.MeasuredBytes());
        foreach (var wanted in Neighbours.InOrder(bySize, w => w[0].Service, state))
            PlaceAlike(scheduler, wanted);
        // Tries again to place replicas that must run where their volumes are. Another replica that was placed after
        // them may have created such a volume on a node with free resources.
        while (_pinned.Find(p => p.Copies < _volumes.CopiesMade) is { } again)
        {
            _pinned.Remove(again);
            PlacePinned(scheduler, again);
        }
        foreach (var pinned in _pinned)
        {
            GoWithoutPlace(pinned.Wanted, pinned.Why!);
            if (NodeWithData(pinned.Wanted)?.FindEndOfReboot() is < long.MaxValue and var endMs && endMs > nowMs)
                WakeAt(endMs);
        }
    }

    private bool HoldAtGate(Wanted wanted)
    {
        if ((WithdrawnPermits.WaitsFor(state, wanted.Service, wanted.Replica.Spec)
            ?? PreviewGates.WaitsFor(state, wanted.Service, wanted.Replica.Spec)
            ?? PrimaryPlaces.WaitsFor(state, wanted.Service, wanted.Replica.Spec)) is not { } why)
            return false;
        Hold(wanted, why);
        return true;
    }

    // Leaves replicas without a node while their service waits for another one (depends_on). The other service does not
    // count as started if this reconciliation stops its replicas.
    private void HoldWaiting(List<Wanted> alike)
    {
        var (service, version) = (alike[0].Service, VersionOf(alike[0]));
        if (version != service.SpecRevision)
            service = new Service(service) { Spec = service.SpecOf(alike[0].Replica) };
        if (StartCondition.WaitsFor(state, service, _leaving) is not { } why)
            return;
        foreach (var wanted in alike)
            Hold(wanted, why);
        _wanted.RemoveAll(w => w.IsFirstStart && w.Service.Id == service.Id && VersionOf(w) == version);
    }

    // A stand-in has the spec of one version, but its slots may start several, each with its own dependencies.
    private static ulong VersionOf(Wanted wanted) =>
        wanted.Service.IsStandIn() ? wanted.Replica.SpecRevision : wanted.Service.SpecRevision;

    private void PlaceAlike(Scheduler scheduler, List<Wanted> alike)
    {
        var service = alike[0].Service;
        var spec = PlacementRules.For(service, alike[0].Replica);
        if (PrefersHome(spec) || spec.Container?.UnnamedVolumes.Count > 0)
            alike = alike.FindAll(wanted => !TakesHomeFromPreviews(scheduler, wanted, spec));
        if (alike.Count == 0)
            return;
        if (_volumes.Concern(service, spec, alike[0].Replica.Slot))
        {
            foreach (var wanted in alike)
                PlacePinned(scheduler, new(wanted, spec));
            return;
        }
        if (alike[0].Only is not null)
        {
            foreach (var wanted in alike)
                AssignFound([wanted], spec, scheduler.PlaceOn(service.Id, spec, wanted.Only!));
            return;
        }
        // The last node of a waking replica has its image, and that of a restarted one has its files.
        if (PrefersHome(spec) || service.IsWaking()
            || alike.Exists(wanted => Endings.FindGiver(state, wanted.Replica) is not null))
        {
            foreach (var wanted in alike)
                AssignFound([wanted], spec, scheduler.PlaceAtHome(service.Id, spec, Home(wanted)));
            return;
        }
        AssignFound(alike, spec, scheduler.Place(service.Id, spec, alike.Count));
    }

    // On another node the replica would begin with empty volumes, and a preview must not be the reason for that.
    private bool TakesHomeFromPreviews(Scheduler scheduler, Wanted wanted, ServiceSpec spec)
    {
        if (wanted.Predecessors.Count > 0 || Home(wanted) is not { } home
            || !_preemption.HasPreviews(state.Nodes[home]))
            return false;
        var placing = new Placing(scheduler, wanted.Service.Id, spec, []);
        var atHome = new Filter("lacks its volumes", candidate => candidate.Node.Id == home);
        return placing.Refusal(scheduler.CandidateOf(state.Nodes[home])) is not null && MakeRoom(
            wanted, spec, [atHome, .. _volumes.FiltersOf(wanted.Service, spec, wanted.Replica.Slot, wanted.Only)]);
    }

    private void PlacePinned(Scheduler scheduler, Pinned pinned)
    {
        var (placed, why) = _volumes.Place(scheduler, pinned.Wanted, pinned.Spec, Home(pinned.Wanted));
        if (placed.Count > 0)
            Assign(pinned.Wanted, placed[0].Id);
        // To make room, stop replicas of a lower priority now, and not after the other replicas are placed. Those that
        // are placed next have a lower priority, too, and must not take this room.
        else if (!Preemption.IsOpenTo(state, pinned.Wanted.Service.Id, pinned.Spec) || !MakeRoom(
            pinned.Wanted, pinned.Spec,
            _volumes.FiltersOf(pinned.Wanted.Service, pinned.Spec, pinned.Wanted.Replica.Slot, pinned.Wanted.Only)))
            _pinned.Add(pinned with { Why = why!, Copies = _volumes.CopiesMade });
    }

    private void AssignFound(List<Wanted> alike, ServiceSpec spec, (IReadOnlyList<Node> Placed, Explanation? Why) found)
    {
        for (var i = 0; i < found.Placed.Count; i++)
            Assign(alike[i], found.Placed[i].Id);
        var canMakeRoom = found.Placed.Count < alike.Count && Preemption.IsOpenTo(state, alike[0].Service.Id, spec);
        foreach (var wanted in alike.Skip(found.Placed.Count))
            if (!(canMakeRoom = canMakeRoom && MakeRoom(wanted, spec)))
                GoWithoutPlace(wanted, found.Why!);
    }

    private bool MakeRoom(Wanted wanted, ServiceSpec spec, params IEnumerable<Filter> more)
    {
        if (_preemption.MakeRoom(wanted.Service.Id, spec, wanted.Only, more) is not { } room)
            return false;
        foreach (var victim in room.Victims)
            Preempt(victim, wanted);
        _kept?.Release(wanted);
        Hold(wanted, Explanation.RoomIsMade(room.Node));
        return true;
    }

    private void Preempt(Replica victim, Wanted wanted)
    {
        var lower = state.Services[victim.ServiceId].Spec.Priority;
        Shut(victim, Explanation.Preempted(wanted.Service, wanted.Replica.Slot, lower));
        _operations[^1].SetDesired.MakesRoomFor = wanted.Service.Id;
    }

    // Returns whether the replica has an ephemeral volume. Such a replica prefers its last node, because its data is
    // there, but may also start elsewhere without the data.
    private static bool PrefersHome(ServiceSpec spec) => spec.Container?.Mounts.Any(m => m.Ephemeral) == true;

    /// <summary>Returns the node of the slot's data or last replica. Returns null if the slot had none, or if
    /// replicas fail to start there.</summary>
    private string? Home(Wanted wanted) => (NodeWithData(wanted) ?? LastNode(wanted)) is { } node
        && !StartFailures.ComesLast(node, wanted.Service.Id, nowMs) ? node.Id : null;

    // Volumes without a name stay on their node while the slot is stopped, and a user may have moved them.
    private Node? NodeWithData(Wanted wanted) =>
        state.Nodes.GetValueOrDefault(UseRecords.FindUnnamed(state, wanted.Service, wanted.Replica.Slot)?.NodeId ?? "");

    private Node? LastNode(Wanted wanted) =>
        state.Nodes.GetValueOrDefault(state.ReplicasOf(wanted.Service.Id).Slot(wanted.Replica.Slot).All.LastOrDefault(r => r.Id != wanted.Replica.Id && r.IsPlaced())?.NodeId ?? "");

    /// <summary>Returns whether the replica must stop even without a successor, because its node must become empty.
    /// </summary>
    public bool IsDrained(Replica replica) => state.Nodes.GetValueOrDefault(replica.NodeId).IsDraining();

    /// <summary>Returns whether the replica cannot wait for the moves of others, because its machine shuts down.
    /// </summary>
    public bool IsUrgent(Replica replica) => state.Nodes.GetValueOrDefault(replica.NodeId).IsShuttingDown();

    private void GoWithoutPlace(Wanted wanted, Explanation why)
    {
        foreach (var predecessor in wanted.Predecessors.Where(p => IsDrained(p) && !_leaving.Contains(p.Id)))
            if (MayGo(wanted.Service, predecessor))
                Shut(predecessor, Explanation.NoOtherPlace);
        Hold(wanted, why);
    }

    private void Assign(Wanted wanted, string nodeId)
    {
        _kept?.Release(wanted);
        foreach (var predecessor in wanted.Predecessors)
            Explain(predecessor, Explanation.Moves(state.Nodes[nodeId]));
        if (wanted.IsNew)
            Create(wanted, nodeId, Explanation.None);
        else
            _operations.Add(new Operation
            {
                AssignReplica = new AssignReplica
                {
                    ReplicaId = wanted.Replica.Id, NodeId = nodeId, Gpus = { _gpus.Take(wanted.Service.Id, nodeId) },
                    SharedVolumes = { PlanMounts(wanted, nodeId) },
                },
            });
    }

    private IEnumerable<VolumeClient> PlanMounts(Wanted wanted, string nodeId) =>
        nodeId.Length == 0 || !wanted.Replica.Spec.HasSharedVolume() ? []
            : PrimaryPlaces.Plan(state, wanted.Service, wanted.Replica.Spec, state.Nodes[nodeId]);

    private void Create(Wanted wanted, string nodeId, Explanation why)
    {
        var replica = wanted.Replica.Copy();
        replica.NodeId = nodeId;
        replica.Gpus.Add(_gpus.Take(wanted.Service.Id, nodeId));
        replica.SharedVolumes.Add(PlanMounts(wanted, nodeId));
        (replica.Message, replica.Reason) = (why.Message, why.Reason);
        // Leave the spec out of the operation if the service has the same one. The servers then copy it from the
        // service, and the operation stays small.
        if (replica.SpecRevision == _rolledBack.GetValueOrDefault(wanted.Service.Id, state.Services[wanted.Service.Id].SpecRevision))
            replica.Spec = null;
        _operations.Add(new() { CreateReplica = replica });
    }

    /// <summary>A replica that must run where its volumes are.</summary>
    private sealed record Pinned(Wanted Wanted, ServiceSpec Spec, Explanation? Why = null, int Copies = 0);
}
