using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Invariants;
using Orchestrator.Simulation.Links;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Running;

/// <summary>The simulated cluster of one run. Its seed decides everything that happens.</summary>
internal sealed class SimulatedCluster
{
    public const int MachinesMax = 6;

    /// <summary>The time that all wall clocks show at the start.</summary>
    public const long EpochMs = 1_700_000_000_000;

    private readonly List<SimulatedServer> _servers = [];
    private readonly List<SimulatedMachine> _machines = [];

    public SimulatedCluster(ulong seed, Rules rules, bool traces)
    {
        (Dice, Rules, Trace) = (new(seed), rules, new(Time, traces));
        Seed = seed;
        Nodes = seed is >= NodeStory.FirstSeed and < MoveStory.FirstSeed ? new NodeStory(this) : null;
        ChangesStacks = seed is >= ChangeStory.FirstSeed and < NodeStory.FirstSeed;
        Releases = ChangesStacks && seed >= ReleaseStory.FirstSeed;
        Sleeps = ChangesStacks ? seed % 3 == 0 && !Releases
            : seed is >= SleepStory.FirstSeed and < NodeStory.FirstSeed;
        Loss = seed >= LossStory.FirstSeed ? new LossStory(this) : null;
        HasStandbys = Loss?.HasStandbys ?? seed is >= StandbyStory.FirstSeed and < SleepStory.FirstSeed;
        ExtendsLeases = HasStandbys && seed >= LeaseStory.FirstSeed;
        KeepsData = HasStandbys && seed >= DataStory.FirstSeed && Loss is null;
        LosesOnlyServers = ExtendsLeases && !KeepsData && Loss is null && Dice.Chance(20);
        Records = new WrittenRecords(this);
        Network = new(Time, Dice);
        Log = new(this);
        User = new(this);
        Pushes = new(this);
        Checks = new(this);
        Repeats = Dice.Chance(50);
        for (var i = Dice.Chance(75) ? 3 : 1; i > 0; i--)
            _servers.Add(new SimulatedServer(this, $"s{_servers.Count + 1}"));
        var fewest = KeepsData || Nodes is not null || Loss is not null ? 3 : ExtendsLeases ? 2 : 1;
        for (var i = Dice.Between(fewest, 5); i > 0; i--)
            AddMachine();
    }

    public ulong Seed { get; }
    public Timeline Time { get; } = new();
    public Dice Dice { get; }
    public Trace Trace { get; }
    public Rules Rules { get; }
    public SimulatedNetwork Network { get; }
    public ReplicatedLog Log { get; }
    public SimulatedUser User { get; }
    public ImagePushes Pushes { get; }
    public Checks Checks { get; }
    public IReadOnlyList<SimulatedServer> Servers => _servers;
    public IReadOnlyList<SimulatedMachine> Machines => _machines;

    /// <summary>Whether agents' reports may arrive twice in this run.</summary>
    public bool Repeats { get; }

    public SilenceLimits Limits => SilenceLimits.Of(Log.Newest, Rules.HasShippedTimes(Seed) ? 0 : 3000);

    /// <summary>Whether services sleep in this run, and get requests.</summary>
    public bool Sleeps { get; }

    /// <summary>Whether users also demand isolation, stop stacks and update digests in this run.</summary>
    public bool ChangesStacks { get; }

    /// <summary>Whether the run has <see cref="ReleaseStory"/>.</summary>
    public bool Releases { get; }

    /// <summary>The story of nodes that reboot, fill up or break. It is null in all other runs.</summary>
    public NodeStory? Nodes { get; }

    /// <summary>The story of a forecast and its loss. It is null in all other runs.</summary>
    public LossStory? Loss { get; }

    /// <summary>The time at which the failures have ended, or null before that.</summary>
    public long? CalmSinceMs { get; private set; }

    public bool HasStandbys { get; }

    public bool ExtendsLeases { get; }

    /// <summary>Whether programs write records in this run, and users run the commands for volumes.</summary>
    public bool KeepsData { get; }

    public WrittenRecords Records { get; }

    /// <summary>Whether nothing fails in this run but the servers, all at once.</summary>
    public bool LosesOnlyServers { get; }

    public bool SharesVolumes => Seed is >= SharedStory.FirstSeed and < DataStory.FirstSeed;

    public bool HasSizes => Seed is >= SizeStory.FirstSeed and < LossStory.FirstSeed;

    public SimulatedMachine? Machine(string nodeId) => _machines.Find(m => m.Name == nodeId);

    public IEnumerable<SimulatedAgent> Agents => _machines.Select(m => m.Agent).OfType<SimulatedAgent>();

    public void AddMachine()
    {
        var description = new NodeDescription
        {
            NanoCpus = Dice.Between(1, 4) * 1_000_000_000L, MemoryBytes = Dice.Between(1, 6) * (1L << 30), Os = "linux", Architecture = "amd64",
            Address = $"192.168.0.{_machines.Count + 1}", KeepsStandbys = HasStandbys,
            ExtendsLeases = ExtendsLeases, HasNfs = SharesVolumes,
        };
        // The fixed seeds count on this throw.
        Dice.Chance(5);
        if (Nodes is not null)
            description.MemoryBytes = NodeStory.MemoryBytes;
        if (HasSizes)
            SizeStory.Describe(description, Dice);
        if (ChangesStacks)
            ChangeStory.Describe(description, Dice);
        var machine = new SimulatedMachine(this, $"n{_machines.Count + 1}", description) { Labels = { ["zone"] = Dice.Of(SpecChoice.Zones) } };
        _machines.Add(machine);
        Trace.Write(machine.Name, $"joins with {Amount.Cpus(description.NanoCpus)}, {Amount.Bytes(description.MemoryBytes)}, zone {machine.Labels["zone"]}");
        Time.After(Dice.Between(0, 500), machine.StartAgent);
    }

    public void Start()
    {
        Log.Start();
        Look();
    }

    /// <summary>Begins a random failure, and then others until the given time.</summary>
    public void Trouble(long untilMs, int meanMs)
    {
        if (Time.NowMs >= untilMs)
            return;
        Fault.Happen(this);
        Time.After(Dice.Wait(meanMs), () => Trouble(untilMs, meanMs));
    }

    public void Use(long untilMs, int meanMs)
    {
        if (Time.NowMs >= untilMs)
            return;
        User.Act();
        Time.After(Dice.Wait(meanMs), () => Use(untilMs, meanMs));
    }

    /// <summary>Ends all failures. One machine may still be lost for good.</summary>
    public void Calm()
    {
        Trace.Write("all", $"calm begins");
        CalmSinceMs = Time.NowMs;
        Network.HealAll();
        Log.SlowMs = 0;
        foreach (var server in _servers)
        {
            server.Restart();
            server.Resume();
        }
        foreach (var machine in _machines)
            Calm(machine);
        if (!LosesOnlyServers && !SleepStory.IsGentle(this) && Nodes is not { IsGentle: true } && Dice.Chance(25)
            && Dice.Of(_machines, m => m.IsOn) is { } gone)
        {
            gone.IsLostForGood = true;
            gone.PowerOff();
        }
    }

    private static void Calm(SimulatedMachine machine)
    {
        (machine.IsDiskFull, machine.HasNoRegistry, machine.SlowMs) = (false, false, 0);
        (machine.AreCopiesStuck, machine.Ailment) = (false, null);
        foreach (var container in machine.Containers.Values)
            container.IsAiling = container.IsBusy = false;
        machine.PowerOn(wiped: false);
        machine.StartAgent();
        machine.Agent?.Resume();
    }

    private void Look()
    {
        foreach (var server in _servers)
            server.Look();
        Checks.CheckAll();
        Time.After(200, Look);
    }
}
