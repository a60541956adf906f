using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model;

/// <summary>Simulates a leader that reconciles after every change, and agents that follow it, on virtual time. The name
/// of an image decides what its containers do: "bad" fails as soon as it runs, "once" completes, "stuck" never gets
/// healthy, "gone" is in no registry, and any other image runs.</summary>
internal sealed class FakeCluster
{
    public const long StepMs = 100;

    private const long ProofMs = 1000, WatchMs = 5000;

    private readonly Dictionary<string, Dictionary<string, ReplicaState>> _containers = [];
    private readonly Dictionary<string, long> _cut = [];
    private readonly Dictionary<(string Replica, string Network), string> _addresses = [];
    private VolumeDeparture? _moving;
    private int _copied;
    private ulong _seed;
    private long _setMs;

    public FakeCluster(ulong seed = 1) => _seed = seed;

    public ClusterState State { get; private set; } = ClusterState.Empty;

    public long NowMs { get; private set; } = 1_000_000;

    public long? WakeMs { get; private set; }

    /// <summary>Raised with the new state after each change.</summary>
    public event Action<ClusterState>? Applied;

    public List<Change> Log { get; } = [];

    /// <summary>True if the test itself completes the pulls of images for replicas that are not placed yet.</summary>
    public bool HoldsPulls { get; init; }

    /// <summary>True if a node that is cut off is first silent. Otherwise it is down at once.</summary>
    public bool HasShippedTimes { get; set; }

    /// <summary>The number of steps for which the leader copies volumes before it stops their replicas.</summary>
    public int CopySteps { get; set; } = 1;

    public ChangeResult Propose(params IEnumerable<Operation> operations) =>
        Propose(new Change { NowMs = NowMs, Operations = { operations } });

    public ChangeResult Propose(Change change)
    {
        Log.Add(change);
        (State, var result) = State.Apply(change, State.Revision + 1, 1);
        Assert.Empty(State.BrokenLaws);
        Applied?.Invoke(State);
        return result;
    }

    public void Do(params IEnumerable<Operation> operations) => Assert.Null(Propose(operations).Refusal);

    public void AddNode(string name, long cpus = 4, long memoryMiB = 8192,
        IEnumerable<KeyValuePair<string, string>>? labels = null, bool takesChanges = false)
    {
        var put = new PutNode { Id = name, Hostname = name, Description = Specs.Node(cpus, memoryMiB) };
        put.Description.TakesChanges = takesChanges;
        foreach (var (key, value) in labels ?? [])
            put.InitialLabels[key] = value;
        _containers.TryAdd(name, []);
        Do(new Operation { PutNode = put }, Status(name, NodeStatus.NodeReady));
    }

    public void SetArchitecture(string node, string architecture)
    {
        var description = new NodeDescription(State.Nodes[node].Description) { Architecture = architecture };
        Do(new Operation { PutNode = new PutNode { Id = node, Hostname = node, Description = description } });
    }

    /// <summary>Applies the stack "shop", and waits until nothing changes any more.</summary>
    public void Apply(params IEnumerable<ServiceSpec> services)
    {
        Do(Specs.Put(Specs.Stack("shop", services).WithItsVolumes()));
        Settle();
    }

    /// <summary>Returns the replicas of a service of the stack "shop" that have not ended.</summary>
    public List<Replica> Live(string service) => [.. State.ReplicasOf($"shop/{service}").All.Where(r => r.IsLive())];

    /// <summary>Reconciles, and checks that another round finds nothing to do.</summary>
    public void Reconcile()
    {
        var result = Reconciler.Reconcile(State, NowMs, ++_seed);
        WakeMs = result.NextWakeMs;
        if (result.Operations.Count == 0)
            return;
        CheckPlacements(result.Operations);
        var before = State;
        Do(result.Operations);
        Assert.Empty(new RoundLaws(before, result.Operations, State).FindBroken());
        // If a service restarts after an update of its dependency, only the next round sees that this update is
        // complete.
        if (result.Operations.Any(o => o.SetRollout is { State: RolloutState.RolloutComplete }) && State.Services.Values.Any(s => s.Spec.DependsOn.Any(d => d.Restart)))
        {
            Reconcile();
            return;
        }
        // The second round may only correct messages, or begin to move replicas to other nodes once all else is done.
        var again = Reconciler.Reconcile(State, NowMs, ++_seed);
        if (again.Operations.Count > 0 && (again.Operations.All(IsWords) || again.Operations.Any(o => o.YieldReplica is { Stays: false })))
        {
            Do(again.Operations);
            again = Reconciler.Reconcile(State, NowMs, ++_seed);
        }
        Assert.True(again.Operations.Count == 0, $"after\n{string.Join('\n', result.Operations)}\nthere is still to do\n{string.Join('\n', again.Operations)}\n{string.Join('\n', State.Services.Values)}");
        WakeMs = again.NextWakeMs;
    }

    /// <summary>Advances the time by one step, in which each agent takes each of its replicas one state
    /// further.</summary>
    public void Step()
    {
        NowMs += StepMs;
        Fence();
        if (HasShippedTimes)
            LookForLife();
        GiveUp();
        Reconcile();
        var reports = _containers.Keys.Where(n => !_cut.ContainsKey(n)).SelectMany(Work).ToList();
        if (reports.Count > 0)
            Do(reports);
        MoveVolumes();
        Reconcile();
    }

    /// <summary>Advances the time while the cluster has no leader.</summary>
    public void Sleep(long milliseconds) => NowMs += milliseconds;

    /// <summary>Sets the leader's clock, but not the clocks of the nodes.</summary>
    public void SetClock(long byMs)
    {
        Do(new Operation { ShiftTimes = new() { ByMs = byMs } });
        (NowMs, _setMs) = (NowMs + byMs, _setMs + byMs);
    }

    /// <summary>Steps until the state no longer changes and the reconciler plans nothing within
    /// <paramref name="patienceMs"/>. Whoever waits for the proof of a replica also waits for the watch of an update.
    /// </summary>
    public void Settle(long patienceMs = 0)
    {
        for (var steps = 0; steps < 5000; steps++)
        {
            var before = (State.Revision, Containers());
            Step();
            var isWatched = patienceMs >= ProofMs && State.Services.Values.Any(IsWatched);
            var untilMs = NowMs + Math.Max(patienceMs, isWatched ? WatchMs : 0);
            if (before == (State.Revision, Containers()) && !(WakeMs <= untilMs) && _copied == 0)
                return;
        }
        Assert.Fail("does not settle");
    }

    /// <summary>Cuts all of these nodes off from the leader at the same moment.</summary>
    public void Cut(params IReadOnlyList<string> nodes)
    {
        foreach (var node in nodes)
            _cut.TryAdd(node, NowMs);
        LookForLife();
    }

    /// <summary>Turns the machine off. Its containers end, but the leader gets no report of that.</summary>
    public void PowerOff(string node)
    {
        _containers[node].Clear();
        Cut(node);
    }

    /// <summary>Announces the shutdown of the machine, as its agent does for a reboot.</summary>
    public void AnnounceShutdown(string node) =>
        Do(new Operation { AnnounceStop = new AnnounceStop { NodeId = node, Stop = PlannedStop.StopMachine } });

    /// <summary>Lets the agent of a machine that was off register again.</summary>
    public void Boot(string node)
    {
        var put = new PutNode { Id = node, Hostname = node, Description = State.Nodes[node].Description };
        _cut.Remove(node);
        Do([new Operation { PutNode = put }, .. Vanished(node), Status(node, NodeStatus.NodeReady), .. Fenced(node)]);
    }

    public void Return(params IReadOnlyList<string> nodes)
    {
        foreach (var node in nodes.Where(_cut.Remove))
            Do([.. Vanished(node), Status(node, NodeStatus.NodeReady), .. Fenced(node)]);
        LookForLife();
    }

    /// <summary>
    /// Replaces the cluster's state with an earlier one, like a restore from a backup. The containers go on running,
    /// and all connected nodes register again.
    /// </summary>
    public void Restore(ClusterState backup)
    {
        var (now, snapshot) = (ClusterView.Of(State, null, new Departures(TimeProvider.System)), backup.ToSnapshot());
        snapshot.Cluster = backup.Cluster?.Clone() ?? new() { Id = "test", FormatLevel = FormatLevel.Newest };
        snapshot.Cluster.RestoreId = $"restore at {NowMs}";
        State = ClusterState.FromSnapshot(snapshot);
        foreach (var node in _containers.Keys.Where(n => !_cut.ContainsKey(n)))
            foreach (var part in Returns.InParts(Register(now.State, node), Holdings(now, node), State).ToList())
                Do(part);
    }

    private Register Register(ClusterState state, string node) => new()
    {
        NodeId = node,
        Hostname = node,
        Description = state.Nodes[node].Description,
        Replicas =
        {
            _containers[node].Keys.Select(id =>
                new SetObservedReport { ReplicaId = id, Observed = state.Replicas[id].Observed }),
        },
    };

    private static Holdings Holdings(ClusterView view, string node) => new()
    {
        NodeNumber = view.State.Nodes[node].Number,
        Networks = { view.State.Networks.Values },
        Manifests =
        {
            from repository in view.State.Registry.Repositories.Values
            from manifest in repository.Manifests.Values
            where manifest.NodeIds.Contains(node)
            select manifest.Digest,
        },
        Replicas =
        {
            from told in new NodeAssignments(node).Whole(view).Put
            where told.Desired == DesiredState.DesiredRunning
            select new FoundReplica
            {
                ReplicaId = told.ReplicaId, ServiceId = told.ServiceId, Stack = told.Stack, Service = told.Service,
                Slot = told.Slot, Spec = told.Spec, Observed = view.State.Replicas[told.ReplicaId].Observed,
            },
        },
        Volumes =
        {
            from volume in view.State.Volumes.Values
            let copy = volume.Copies.FirstOrDefault(c => c.NodeId == node && c.Filled)
            where copy is not null
            select new StoredVolume { Name = volume.Name, Arrival = copy.Arrival },
        },
    };

    public void Drain(string node, Availability availability = Availability.Drain, long? deadlineMs = null,
        bool movesVolumes = false)
    {
        var update = new UpdateNode { NodeId = node, Availability = availability, MovesVolumes = movesVolumes };
        if (deadlineMs is { } limit)
            update.DrainDeadlineMs = limit;
        Do(new Operation { UpdateNode = update });
    }

    /// <summary>Lets running replicas move to nodes that have joined or returned.</summary>
    public void Rebalance() => Do(
        new Operation { PutCluster = new() { Id = "test", FormatLevel = FormatLevel.Newest } },
        new Operation { UpdateCluster = new() { Rebalance = true } });

    /// <summary>Advances the time at once, without any work of the agents.</summary>
    public void Skip(long ms)
    {
        NowMs += ms;
        Reconcile();
    }

    /// <summary>Ends the replica's process, unless the node is cut off or the replica does not run.</summary>
    public void End(Replica replica, int exitCode)
    {
        if (replica.State() is not (ReplicaState.Starting or ReplicaState.Running) || _cut.ContainsKey(replica.NodeId))
            return;
        _containers[replica.NodeId].Remove(replica.Id);
        Do(Report(replica, exitCode == 0 ? ReplicaState.Complete : ReplicaState.Failed, exitCode));
    }

    /// <summary>Reports the result of the replica's readiness probe.</summary>
    public void SetReady(Replica replica, bool ready)
    {
        var observed = replica.Observed.Clone();
        (observed.NotReady, observed.ReadinessMs, observed.Message) = (!ready, NowMs, ready ? "" : "HTTP 503");
        Do(new Operation { SetObserved = new() { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = observed } });
    }

    /// <summary>Reports the ports on which the replica listens.</summary>
    public void Listen(Replica replica, params int[] ports) => Do(new Operation
    {
        SetObserved = new SetObserved
        {
            ReplicaId = replica.Id, NodeId = replica.NodeId,
            Observed = new Observed(replica.Observed) { OpenPorts = { ports } },
        },
    });

    /// <summary>Returns how many containers of the service really run, including those that should have
    /// stopped.</summary>
    public int Running(string serviceId) =>
        _containers.Values.SelectMany(c => c).Count(c => c.Value == ReplicaState.Running && State.Replicas.GetValueOrDefault(c.Key)?.ServiceId == serviceId);

    public int Containers() => _containers.Values.Sum(c => c.Count);

    private void MoveVolumes()
    {
        if (_moving is { } moving)
        {
            if (moving.Volumes.Any(name => VolumeNames.Users(State, moving.From.Id, name).Any()))
                return;
            Do(moving.Imagine(moving.Targets[0]));
            _moving = null;
        }
        var all = VolumeDepartures.Of(State);
        var next = all.FirstOrDefault(each => each.Failure is null && VolumeDepartures.MayBegin(State, each, all));
        _copied = next is null ? 0 : _copied + 1;
        if (_copied <= CopySteps)
            return;
        (_moving, _copied) = (next, 0);
        Do(next!.Volumes.Select(name => new Operation
        {
            HoldVolume = new HoldVolume { Name = name, NodeId = next.From.Id, Reason = "is being moved", Stop = true },
        }));
    }

    private bool IsWatched(Service service) =>
        service is { History.Count: > 0, Rollout.State: RolloutState.RolloutRunning }
        && State.ReplicasOf(service.Id).All.Any(r => r.SpecRevision == service.SpecRevision && r.IsServing());

    private Silence SilenceOf(string node) =>
        new(true, _cut.TryGetValue(node, out var sinceMs) ? NowMs - sinceMs + SilenceLimits.Default.SilentMs : 0);

    private void LookForLife()
    {
        var limits = HasShippedTimes ? SilenceLimits.Of(State) : SilenceLimits.Of(State, SilenceLimits.LeastMs);
        var signs = State.Nodes.Keys.Select(node => new NodeSigns(node, SilenceOf(node)) { HasSession = true });
        var changes = new NodeJudge(State, limits, NowMs, SilenceOf).Changes(signs);
        if (changes.Count > 0)
            Do(changes.Select(c => new Operation { SetNodeStatus = c }));
    }

    private void GiveUp()
    {
        var lost = LostReplicas.Gone(State, SilenceOf).Concat(NowMs % 1000 == 0 ? LostReplicas.Next(State, SilenceOf) : []).ToList();
        if (lost.Count > 0)
            Do(lost.Select(r => new Operation { OrphanReplica = new() { ReplicaId = r.Id } }));
    }

    // Kills containers with an expired lease, as keepers do. Then checks that no slot of a stable service has two
    // containers.
    private void Fence()
    {
        foreach (var node in _cut.Keys)
            foreach (var lapsed in Stable(node).Where(r => SilenceOf(node).Ms >= StableIdentity.LeaseMs(r.Spec)).ToList())
                _containers[node].Remove(lapsed.Id);
        Assert.All(_containers.Keys.SelectMany(Stable).CountBy(r => (r.ServiceId, r.Slot)), slot => Assert.Equal(1, slot.Value));
    }

    private IEnumerable<Replica> Stable(string node) =>
        _containers[node].Keys.Select(id => State.Replicas.GetValueOrDefault(id)).OfType<Replica>().Where(r => r.Spec.StableIdentity);

    private IEnumerable<Operation> Fenced(string node) => State.ReplicasOn(node).All.Values
        .Where(r => r.IsLive() && r.Spec.StableIdentity && r.State() >= ReplicaState.Starting && !_containers[node].ContainsKey(r.Id))
        .Select(r => Report(r, ReplicaState.Orphaned, 0));

    private IEnumerable<Operation> Vanished(string node) => State.ReplicasOn(node).All.Values
        .Where(r => r.LostAs is not null && !_containers[node].ContainsKey(r.Id))
        .Select(r => Report(r, ReplicaState.Failed, -1));

    // Returns whether the operation only changes a message. Messages describe the state before a round, so the next
    // round may correct them.
    private bool IsWords(Operation operation) => operation.SetMessage is not null
        || (operation.SetRollout is { RollsBack: false } set && State.Services[set.ServiceId].Rollout.State == set.State);

    private long NodesMs => NowMs - _setMs;

    private static Operation Status(string node, NodeStatus status) => new() { SetNodeStatus = new() { NodeId = node, Status = status } };

    private List<Operation> Work(string node)
    {
        var containers = _containers[node];
        var held = State.ReplicasOn(node).All;
        var unclaimed = State.Nodes[node].Unclaimed.Select(u => u.ReplicaId).ToHashSet();
        foreach (var id in containers.Keys.Where(id => !unclaimed.Contains(id)
            && (!held.TryGetValue(id, out var r) || !r.IsLive())).ToList())
            containers.Remove(id);
        return [.. held.Values.Where(r => r.IsLive()).Select(r => Advance(containers, r)).OfType<Operation>(),
            .. State.ReplicasOn(node).Preparing.Values.Where(r => !r.Preparation.Done && !HoldsPulls).Select(Pull)];
    }

    private static Operation Pull(Replica replica) => new()
    {
        SetPrepared = new()
        {
            ReplicaId = replica.Id, NodeId = replica.Preparation.NodeId, Revision = replica.Preparation.Revision, Error = IsGone(replica) ? "image gone: not found" : "",
        },
    };

    private static bool IsGone(Replica replica) => replica.Spec.Container.Image == "gone";

    private Operation? Advance(Dictionary<string, ReplicaState> containers, Replica replica)
    {
        var image = replica.Spec.Container.Image;
        ReplicaState? next = (replica.Desired, replica.State()) switch
        {
            (DesiredState.DesiredShutdown, _) => ReplicaState.Shutdown,
            (_, < ReplicaState.Starting) => IsGone(replica) ? ReplicaState.Rejected : ReplicaState.Starting,
            (_, ReplicaState.Starting) => image == "stuck" ? null : ReplicaState.Running,
            _ => image switch { "bad" => ReplicaState.Failed, "once" => ReplicaState.Complete, _ => null },
        };
        if (next is null && replica is { Spec.Job: { DeadlineMs: > 0 } job, Observed.StartedMs: > 0 } && NodesMs - replica.Observed.StartedMs >= job.DeadlineMs)
            return Overdue(containers, replica);
        if (next is not { } state)
            return null;
        if (state.IsFinal())
            containers.Remove(replica.Id);
        else
            containers[replica.Id] = state;
        return Report(replica, state, state == ReplicaState.Failed ? 1 : 0);
    }

    private Operation Overdue(Dictionary<string, ReplicaState> containers, Replica replica)
    {
        containers.Remove(replica.Id);
        var report = Report(replica, ReplicaState.Failed, 143);
        report.SetObserved.Observed.Message = replica.Spec.Job.OverDeadline();
        return report;
    }

    private Operation Report(Replica replica, ReplicaState state, int exitCode)
    {
        var observed = replica.Observed.Clone();
        observed.State = state;
        observed.ExitCode = exitCode;
        observed.StartedMs = state == ReplicaState.Running ? NodesMs : observed.StartedMs;
        observed.FinishedMs = state.IsFinal() ? NodesMs : 0;
        foreach (var network in replica.Spec.Networks)
            observed.Addresses.TryAdd(NetworkNames.IdOf(replica.Stack, network), AddressOf(replica, NetworkNames.IdOf(replica.Stack, network)));
        return new() { SetObserved = new() { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = observed } };
    }

    // Returns the first address that no other container of the node has, as the node's agent does.
    private string AddressOf(Replica replica, string networkId)
    {
        if (!State.Networks.TryGetValue(networkId, out var network))
            return $"10.160.16.{replica.Slot + 1}";
        var (subnet, block) = (Subnet.Of(network), State.Nodes[replica.NodeId].Number);
        var taken = State.ReplicasOn(replica.NodeId).All.Values.Where(r => r.IsLive()).Select(r => _addresses.GetValueOrDefault((r.Id, networkId))).ToHashSet();
        var shares = NetworkRoom.HasRangesForAll(network) ? [block] : network.Shares.Where(s => s.NodeNumber == block)
            .Select(s => s.Number);
        var all = shares.Select(number => subnet.ShareRange(number).Split('/')[0])
            .SelectMany(first => Enumerable.Range(0, subnet.ShareSize).Select(i => first[..(first.LastIndexOf('.') + 1)] + (int.Parse(first[(first.LastIndexOf('.') + 1)..]) + i)));
        if (!_addresses.TryGetValue((replica.Id, networkId), out var address))
            address = _addresses[(replica.Id, networkId)] =
                all.Skip(subnet.IsWhole ? 2 : 1).First(a => !taken.Contains(a));
        return address;
    }

    private bool IsLeft(string node) =>
        State.Nodes[node].MovesVolumes && VolumeDepartures.Of(State).Any(each => each.From.Id == node);

    private void CheckPlacements(IEnumerable<Operation> operations)
    {
        foreach (var operation in operations)
        {
            var node = operation.AssignReplica?.NodeId ?? operation.CreateReplica?.NodeId ?? "";
            if (node.Length > 0 && !StandbyGroups.Leaving(State, node).Any() && !IsLeft(node))
                Assert.Equal((NodeStatus.NodeReady, Availability.Active),
                    (State.Nodes[node].Status, State.Nodes[node].Availability));
        }
    }
}
