using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Invariants;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Machines;

/// <summary>A simulated worker with its containers, disk, clock and agent.</summary>
internal sealed class SimulatedMachine(SimulatedCluster cluster, string name, NodeDescription description)
{
    private const int KillMs = 10, SlowestStopMs = 300;

    private int _boot;
    private int _lastAddress;

    public string Name => name;

    public NodeDescription Description => description;

    public Dictionary<string, string> Labels { get; } = new(StringComparer.Ordinal);

    public bool IsOn => OffSinceMs is null;

    public long? OffSinceMs { get; private set; }

    /// <summary>Whether the machine never returns after it was switched off.</summary>
    public bool IsLostForGood { get; set; }

    /// <summary>Whether writes to the disk fail.</summary>
    public bool IsDiskFull
    {
        get => field || Ailment?.Kind is AilmentKind.FullDisk or AilmentKind.FailingDisk;
        set;
    }

    public Ailment? Ailment { get; set; }

    public bool HasNoRegistry { get; set; }

    /// <summary>Whether the machine gets no copies as a standby, although it reaches the owner.</summary>
    public bool AreCopiesStuck { get; set; }

    /// <summary>The additional time that each local step takes.</summary>
    public int SlowMs
    {
        get;
        set => (field, SlowChangedMs) = (value, cluster.Time.NowMs);
    }

    public long SlowChangedMs { get; private set; }

    public long ClockOffsetMs { get; set; }

    public long WallMs => SimulatedCluster.EpochMs + cluster.Time.NowMs + ClockOffsetMs;

    /// <summary>Time since boot, which does not change when a clock is set. It is never 0, because 0 means "not
    /// set".</summary>
    public long BootMs => cluster.Time.NowMs + 1;

    public SimulatedAgent? Agent { get; private set; }

    public SortedDictionary<string, SimulatedContainer> Containers { get; } = new(StringComparer.Ordinal);

    /// <summary>The agent's files on disk, with the assignment and the last state of each replica.</summary>
    public SortedDictionary<string, ReplicaRecord> Records { get; } = new(StringComparer.Ordinal);

    /// <summary>Saves the record of a replica. A full disk keeps the old record, and replicas must stop
    /// nevertheless.</summary>
    public void Save(ReplicaRecord record)
    {
        if (!IsDiskFull)
            Records[record.Assignment.ReplicaId] = record;
        else if (ReplicaFacts.HasEndedUnstarted(record.Observed))
            Records.Remove(record.Assignment.ReplicaId);
    }

    /// <summary>Removes the replica's container and its record.</summary>
    public void Forget(string replicaId)
    {
        if (Containers.Remove(replicaId, out var container))
            End(container, 137);
        Records.Remove(replicaId);
    }

    /// <summary>The agent's file with its networks and endpoints.</summary>
    public Assignments? Plane { get; set; }

    public HashSet<string> Images { get; } = new(StringComparer.Ordinal);

    /// <summary>The digests of the images that the machine has for the cluster's registry, with the times of
    /// pushes.</summary>
    public SortedDictionary<string, long> RegistryImages { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the machine has lost the content of its disk.</summary>
    public bool WasWiped { get; private set; }

    public SimulatedRoutes Routes => field ??= new SimulatedRoutes(cluster, this);

    public SimulatedPool Pool { get; private set; } = new();

    /// <summary>Whether the leader has accepted the planned stop of the last agent.</summary>
    public bool HasAnnouncedStop { get; set; }

    public bool Uses(string volume) => Running.Any(c => SimulatedPool.AllVolumesOf(c.Assignment).Contains(volume));

    /// <summary>Returns whether the agent has worked with the present leader for this time.</summary>
    public bool IsInContact(long forMs) =>
        Agent is { IsPaused: false, ConnectedSinceMs: { } sinceMs } agent
        && cluster.Time.NowMs - Math.Max(sinceMs, agent.ResumedMs) >= forMs
        && cluster.Time.NowMs - cluster.Log.SteadySinceMs >= forMs
        && cluster.Log.Newest.Nodes.GetValueOrDefault(name)?.Status == NodeStatus.NodeReady;

    /// <summary>Makes an image of the disk, and returns an action that puts it back while the machine is off.</summary>
    public Action MakeImage()
    {
        var (pool, records, plane) = (Pool.Clone(), Records.ToList(), Plane);
        return () =>
        {
            cluster.Trace.Write(name, $"gets an older image of its disk");
            (Pool, Plane) = (pool.Clone(), plane);
            Containers.Clear();
            Records.Clear();
            records.ForEach(record => Records.Add(record.Key, record.Value));
            cluster.Records.NoteDamage();
        };
    }

    public long PullMs(string image) => Images.Contains(image) ? 5 : cluster.Dice.Between(50, 800);

    /// <summary>Returns the reason why the image cannot be pulled, or null if it can.</summary>
    public string? WhyNotPulled(string image) => image switch
    {
        _ when SimulatedProgram.KindOf(image) == SimulatedProgram.Missing => $"image {image}: not found",
        _ when Images.Contains(image) => null,
        _ when HasNoRegistry => $"image {image}: the registry does not answer",
        _ when IsDiskFull => "no space left on device",
        _ => null,
    };

    /// <summary>The data that containers have written into volumes.</summary>
    public HashSet<string> Data { get; } = new(StringComparer.Ordinal);

    public IEnumerable<SimulatedContainer> Running => Containers.Values.Where(c => c.State is ContainerState.Starting or ContainerState.Running);

    public string NextAddress() => $"10.{name[1..]}.{++_lastAddress >> 8}.{_lastAddress & 255}";

    public void StartAgent()
    {
        if (!IsOn || Agent is not null)
            return;
        cluster.Trace.Write(name, $"agent starts");
        HasAnnouncedStop = false;
        Agent = new SimulatedAgent(cluster, this);
        Agent.Start();
    }

    public void CrashAgent()
    {
        if (Agent is not { } agent)
            return;
        cluster.Trace.Write(name, $"agent crashes");
        Agent = null;
        agent.Die(orderly: true);
    }

    /// <summary>The servers of shared volumes, by the names of these.</summary>
    public Dictionary<string, SimulatedNfsServer> Servers { get; } = [];

    public IEnumerable<string> Served => Servers.Where(each => BootMs < each.Value.OpenUntilMs).Select(e => e.Key);

    public bool Serves(VolumeClient client, string replicaId) => Served.Contains(client.Volume)
        && Servers[client.Volume].Id.Equals(client.Server) && Servers[client.Volume].Clients.Contains(replicaId);

    public void PowerOff()
    {
        if (!IsOn)
            return;
        cluster.Trace.Write(name, $"machine is lost");
        (OffSinceMs, _boot) = (cluster.Time.NowMs, _boot + 1);
        Agent?.Die(orderly: false);
        Agent = null;
        Routes.LosePower();
        Servers.Clear();
        cluster.Network.Lose(name);
        foreach (var container in Running.ToList())
            container.NoteEnd(new ContainerExit(-1, 0, false, WallMs, "the machine restarted"));
        foreach (var created in Containers.Values.Where(c => c.State == ContainerState.Created).ToList())
            Containers.Remove(created.Id);
    }

    public void PowerOn(bool wiped)
    {
        if (IsOn || IsLostForGood)
            return;
        cluster.Trace.Write(name, $"machine is back{(wiped ? ", its disk wiped" : "")}");
        cluster.Network.Break(name);
        OffSinceMs = null;
        if (wiped)
        {
            WasWiped = true;
            Containers.Clear();
            Records.Clear();
            Images.Clear();
            RegistryImages.Clear();
            Data.Clear();
            Pool = new();
            Plane = null;
            cluster.Records.NoteDamage();
        }
        StartAgent();
    }

    /// <summary>Runs the action later unless the machine is restarted. The keeper does this, so it does not depend on
    /// the agent.</summary>
    public void After(long delayMs, Action action)
    {
        var boot = _boot;
        cluster.Time.After(delayMs + SlowMs, () =>
        {
            if (boot == _boot)
                action();
        });
    }

    /// <summary>Renews the leases of all containers, as the keeper does.</summary>
    public void Renew(long fromMs)
    {
        EndLapsed();
        foreach (var container in Running.Where(c => c.Lease?.FromMs < fromMs))
            container.Lease = container.Lease! with { FromMs = fromMs };
    }

    public void Renew(string replicaId, long fromMs)
    {
        EndLapsed();
        if (Running.FirstOrDefault(c => c.Id == replicaId && c.Lease?.FromMs < fromMs) is { } container)
            container.Lease = container.Lease! with { FromMs = fromMs };
    }

    public SimulatedContainer Create(Assignment replica) =>
        Containers[replica.ReplicaId] = new SimulatedContainer(this, replica);

    /// <summary>Makes an ended container ready for another start, with the same addresses.</summary>
    public void Recreate(SimulatedContainer ended) =>
        Containers[ended.Id] = new SimulatedContainer(this, ended.Assignment) { Attachment = ended.Attachment };

    public void Start(SimulatedContainer container, ContainerLease? lease)
    {
        if (IsDiskFull)
        {
            container.NoteEnd(new(127, 0, false, WallMs, "cannot start: no space left on device"));
            return;
        }
        container.NoteStarting();
        container.Lease = lease;
        if (lease is not null)
            Watch(container);
        After(cluster.Dice.Between(10, 60), () =>
        {
            if (container.State != ContainerState.Starting)
                return;
            container.NoteRunning();
            cluster.Checks.Started(this, container.Assignment);
            if (SimulatedProgram.End(container.Image, cluster.Dice) is { } end)
                After(end.AfterMs, () => End(container, end.ExitCode));
        });
    }

    /// <summary>Sends the stop signal, which few programs ignore, and kills the container after the grace
    /// period.</summary>
    public void Stop(SimulatedContainer container, long graceMs)
    {
        if (container.State == ContainerState.Created)
            container.NoteEnd(new(0, 0, false, WallMs, "never started"));
        if (container.State != ContainerState.Running)
            return;
        container.IsToStop = true;
        if (graceMs > 0 && container.HasRequests)
            Agent?.Thread.Check(() => throw Violation($"stops {container.Id}, which still answers requests"));
        var takesMs = cluster.Dice.Chance(5) ? graceMs : cluster.Dice.Between(10, SlowestStopMs);
        if (takesMs < graceMs)
            After(takesMs, () => End(container, 143));
        else
            After(graceMs, () => Kill(container));
    }

    public void Kill(SimulatedContainer container) => After(KillMs, () => End(container, 137));

    private void Watch(SimulatedContainer container) => After(container.Lease!.FromMs + container.Lease.LengthMs - BootMs, () =>
    {
        EndLapsed();
        if (container.State is ContainerState.Starting or ContainerState.Running)
            Watch(container);
    });

    private InvariantViolationException Violation(string what) => new($"{nameof(SimulatedMachine)}: {name} {what}");

    private void EndLapsed()
    {
        foreach (var container in Running.Where(c => c.Lease is { } lease && lease.FromMs + lease.LengthMs <= BootMs).ToList())
        {
            // The agent looks once a second, so only the keeper sends the stop signal of a shorter grace period.
            if (!container.IsToStop && container.Lease!.GraceMs > 1000 && WasAgentWell(container.Lease!))
                throw Violation($"did not stop {container.Id} before its lease ended");
            End(container, 137);
        }
    }

    /// <summary>Returns whether the agent worked long enough to stop the container before its lease ended.</summary>
    private bool WasAgentWell(ContainerLease lease)
    {
        var fencedMs = lease.FromMs + lease.LengthMs - lease.GraceMs;
        return Agent is { IsPaused: false } agent && SlowMs == 0 && agent.StartedMs < lease.FromMs
            && Math.Max(agent.ResumedMs, SlowChangedMs) < fencedMs;
    }

    public void End(SimulatedContainer container, int exitCode, bool oomKilled = false)
    {
        if (container.State is not (ContainerState.Starting or ContainerState.Running))
            return;
        cluster.Trace.Write(name, $"container {container.Id} of {container.Image} ends with {exitCode}");
        container.NoteEnd(new(exitCode, 0, oomKilled, WallMs), cluster.Dice.Of(0, 0, 20, 150));
    }
}
