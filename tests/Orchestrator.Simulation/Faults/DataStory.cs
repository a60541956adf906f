using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Commands;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Mixes failures with the commands of operators, while programs write records into their volumes.</summary>
/// <param name="cluster">The cluster of the run.</param>
/// <param name="untilMs">The time at which all failures end.</param>
internal sealed class DataStory(SimulatedCluster cluster, long untilMs)
{
    /// <summary>Only seeds from this one on have the story.</summary>
    public const ulong FirstSeed = 3 * StandbyStory.FirstSeed;

    /// <summary>From this seed on, data also follows drains, constraints and reservations, and one service has only an
    /// anonymous volume.</summary>
    public const ulong FirstSeedWithMoves = FirstSeed + (StandbyStory.FirstSeed / 2);

    private const int MachinesLeast = 3, BackupMs = 7000, LateApplyMs = 130_000;

    private readonly List<(SimulatedMachine Machine, Action PutBack)> _images = [];
    private readonly List<ClusterState> _backups = [];
    private StackSpec _stack = new StackSpec();

    private Dice Dice => cluster.Dice;

    private ClusterState State => cluster.Log.Newest;

    private bool HasMoves => cluster.Seed >= FirstSeedWithMoves;

    private bool MayLoseMachine => cluster.Machines.Count(machine => !machine.IsLostForGood) > MachinesLeast;

    public void Begin()
    {
        _stack = StandbyStory.Stack(Dice);
        var plain = new ServiceSpec(_stack.Services[0]) { Name = "notes", StableIdentity = false };
        plain.Container.Mounts.Clear();
        plain.Container.Mounts.Add(new MountSpec { Source = "c", Target = "/c" });
        _stack.Services.Add(plain);
        _stack.Volumes.Add(new VolumeSpec { Name = "c" });
        if (HasMoves)
            BeginMoves(plain);
        After(1200, Apply);
        After(BackupMs, BackUp);
        After(BackupMs, () => Step(Dice.Of(3000, 8000)));
        cluster.Records.Write();
        if (Dice.Chance(30))
            After(3000, () => cluster.Trouble(untilMs, 8000));
    }

    private void BeginMoves(ServiceSpec plain)
    {
        var queue = new ServiceSpec(plain) { Name = "queue" };
        queue.Container.Mounts.Clear();
        foreach (var spec in Dice.Chance(50) ? [queue] : new[] { queue, plain })
            spec.Container.UnnamedVolumes.Add("/data");
        _stack.Services.Add(queue);
        After(BackupMs, SendAway);
        cluster.Time.After(untilMs - cluster.Time.NowMs, TakeDemandsBack);
    }

    // A service that only a lost machine may run names no command for volumes. An earlier apply can still arrive.
    private void TakeDemandsBack()
    {
        Edit(_stack.Services, spec =>
        {
            spec.Constraints.Clear();
            spec.Reservations = null;
        });
        cluster.Time.After(LateApplyMs, () =>
        {
            if (State.Services.Values.Any(s => s.Spec is { Constraints.Count: > 0 } or { Reservations: not null }))
                TakeDemandsBack();
        });
    }

    private void SendAway()
    {
        After(Dice.Between(2000, 20_000), SendAway);
        var machine = Dice.Of(cluster.Machines);
        var chosen = Dice.Of<ServiceSpec>([.. _stack.Services.Where(spec => !spec.HasStandby())]);
        Dice.Of<Action>(
            () => cluster.User.Ask(new DrainNode(machine.Name, Availability.Drain, null) { MovesVolumes = true }),
            () => cluster.User.Ask(new DrainNode(machine.Name, Availability.Active, null)),
            () => Edit([chosen], spec =>
            {
                spec.Constraints.Clear();
                spec.Constraints.Add($"node.hostname{Dice.Of("==", "!=")}{machine.Name}");
            }),
            () => Edit([chosen], spec => spec.Reservations = new Resources
            {
                MemoryBytes = machine.Description.MemoryBytes * 2 / 3,
            }))();
    }

    private void Edit(IEnumerable<ServiceSpec> services, Action<ServiceSpec> change)
    {
        var names = services.Select(spec => spec.Name).ToList();
        _stack = _stack.Clone();
        foreach (var spec in _stack.Services.Where(spec => names.Contains(spec.Name)))
            change(spec);
        Apply();
    }

    private void Step(int meanMs)
    {
        After(500 + Dice.Wait(meanMs), () => Step(meanMs));
        var volume = Dice.Of(State.Volumes.Values, _ => true);
        var copy = Dice.Of(volume?.Copies ?? [], _ => true);
        var other = Dice.Of(cluster.Machines);
        var victim = copy is null || Dice.Chance(30) ? other : cluster.Machine(copy.NodeId)!;
        if (Dice.Chance(45))
            Fail(victim, Dice.Of(Dice.Between(500, 5000), Dice.Between(15_000, 50_000)));
        else if (volume is null || copy is null || Dice.Chance(30))
            Operate(victim);
        else
            CommandCall.Start(cluster, Choose(volume.Name, copy.NodeId, other.Name));
    }

    private VolumeCommand Choose(string volume, string holderId, string otherId) => Dice.Between(1, 10) switch
    {
        <= 4 => new MoveCommand(volume, otherId),
        5 or 6 => new RemoveCommand(volume, holderId, force: false),
        7 => new FailoverCommand(volume),
        8 => new KeepCommand(volume, holderId),
        9 => new RestoreCommand(volume, ""),
        _ => MayLoseMachine ? new RemoveNodeCommand(Dice.Of(holderId, otherId)) : new FailoverCommand(volume),
    };

    private void Operate(SimulatedMachine machine) => Dice.Of<Action>(
        () => cluster.User.Ask(new DrainNode(machine.Name, Availability.Drain, null)),
        () => Advice.Follow(cluster), () => Advice.Follow(cluster), Prune, Rename, Undo, RemoveStack)();

    private void Fail(SimulatedMachine machine, int lastsMs)
    {
        void SwitchOff(bool wiped = false)
        {
            machine.PowerOff();
            Repair(machine, lastsMs, () => machine.PowerOn(wiped));
        }
        void EndAgent()
        {
            machine.CrashAgent();
            Repair(machine, lastsMs, machine.StartAgent);
        }
        Dice.Of<Action>(
            () => SwitchOff(), () => SwitchOff(wiped: Dice.Chance(40)), () => CutOff(machine, lastsMs),
            () => Stop(machine, stop => stop.StopAgent(EndAgent)),
            () => Stop(machine, stop => stop.ShutDown(() => SwitchOff())),
            () => RollBack(machine, lastsMs), RestoreCluster, () => Destroy(machine), Separate)();
    }

    // A stop in order can outlast the failures, and nothing else would then start its machine.
    private void Repair(SimulatedMachine machine, int delayMs, Action start)
    {
        if (cluster.Time.NowMs < untilMs)
            After(delayMs, start);
        else if (!machine.IsLostForGood)
            cluster.Time.After(1, start);
    }

    private void Stop(SimulatedMachine machine, Action<SimulatedStop> begin)
    {
        // The stop must be over before the failures end.
        if (machine.Agent is not { Stop: null, IsPaused: false } agent || cluster.Time.NowMs + 25_000 > untilMs)
            return;
        cluster.Trace.Write(machine.Name, $"is stopped in order");
        agent.Do(() => begin(new SimulatedStop(agent)));
    }

    private void CutOff(SimulatedMachine machine, int lastsMs)
    {
        foreach (var server in cluster.Servers)
        {
            StandbyStory.Cut(cluster, machine.Name, server.Name, lastsMs);
            StandbyStory.Cut(cluster, server.Name, machine.Name, lastsMs);
        }
    }

    // The standby extends the lease, and then forgets that.
    private void Separate()
    {
        if (Dice.Of(StandbyGroups.Of(State), each => each.Standby is not null) is not { } group)
            return;
        var (standby, lastsMs) = (cluster.Machine(group.Record.NodeId)!, Dice.Between(8000, 25_000));
        _images.Add((standby, standby.MakeImage()));
        CutOff(cluster.Machine(group.OwnerId)!, lastsMs + Dice.Between(0, 20_000));
        CutOff(standby, lastsMs);
        After(lastsMs, () => RollBack(standby, Dice.Between(500, 5000)));
    }

    private void Destroy(SimulatedMachine machine)
    {
        if (!MayLoseMachine)
            return;
        machine.IsLostForGood = true;
        machine.PowerOff();
    }

    private void RollBack(SimulatedMachine machine, int lastsMs)
    {
        var images = _images.FindAll(image => image.Machine == machine);
        if (images.Count == 0 || machine.IsLostForGood)
            return;
        machine.PowerOff();
        images[Dice.Of(images.Count - 1, Dice.Between(0, images.Count - 1))].PutBack();
        After(lastsMs, () => machine.PowerOn(wiped: false));
    }

    private void RestoreCluster()
    {
        if (_backups.Count == 0)
            return;
        cluster.Log.Restore(Dice.Of<ClusterState>(_backups));
        cluster.Records.NoteRestore();
        var delayMs = Dice.Between(500, 15_000);
        foreach (var server in cluster.Servers)
            After(delayMs, server.Restart);
        foreach (var machine in cluster.Machines)
        {
            machine.HasAnnouncedStop = false;
            if (Dice.Chance(25))
                CutOff(machine, delayMs + Dice.Between(1000, 60_000));
        }
    }

    private void BackUp()
    {
        _images.AddRange(cluster.Machines.Select(machine => (machine, machine.MakeImage())));
        _backups.Add(State);
        After(Dice.Between(BackupMs, 4 * BackupMs), BackUp);
    }

    private void Prune()
    {
        foreach (var volume in State.Volumes.Values)
            foreach (var copy in volume.Copies)
                CommandCall.Start(cluster, new RemoveCommand(volume.Name, copy.NodeId, force: false));
    }

    private void Apply() => cluster.User.Ask(new ApplyStack(_stack));

    private void Rename()
    {
        _stack = _stack.Clone();
        // A new name gives another anonymous volume, for which the real gate asks for a consent.
        var service = Dice.Of<ServiceSpec>([.. _stack.Services.Where(s => s.Container.UnnamedVolumes.Count == 0)]);
        service.Name = service.Name.EndsWith('x') ? service.Name[..^1] : $"{service.Name}x";
        Apply();
    }

    private void Undo()
    {
        _stack = _stack.Clone();
        var spec = Dice.Of<ServiceSpec>(_stack.Services);
        spec.Container.Image = SimulatedProgram.Image(SimulatedProgram.Good, Dice.Between(1, 9));
        Apply();
        After(Dice.Between(100, 8000), () =>
        {
            if (State.Services.GetValueOrDefault($"{_stack.Name}/{spec.Name}") is { } service)
                cluster.User.Ask(new Users.SteerRollout(service, RolloutVerb.RolloutUndo));
        });
    }

    private void RemoveStack()
    {
        cluster.User.Ask(new Users.RemoveStack(_stack.Name));
        After(Dice.Between(500, 12_000), Apply);
    }

    private void After(long delayMs, Action action)
    {
        if (cluster.Time.NowMs + delayMs < untilMs)
            cluster.Time.After(delayMs, action);
    }
}
