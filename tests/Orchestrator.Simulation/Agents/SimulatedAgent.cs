using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Session;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Agent.Standbys;
using Orchestrator.Model;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Agents;

/// <summary>The agent's process on a simulated machine. It runs the loops of the real agent on virtual time.</summary>
internal sealed class SimulatedAgent
{
    private readonly SimulatedCluster _cluster;
    private readonly SimulatedMachine _machine;
    private readonly Queue<Action> _deferred = new();
    private readonly ReplicaTable _replicas;
    private readonly ImagePulls _pulls;
    private readonly SimulatedDispatcher _servers;
    private bool _isDead;

    public SimulatedAgent(SimulatedCluster cluster, SimulatedMachine machine)
    {
        (_cluster, _machine, StartedMs) = (cluster, machine, cluster.Time.NowMs);
        (Thread, Time) = (new(this), new(this));
        Logger = cluster.Trace.IsOn ? new AgentLog(cluster.Trace, machine.Name) : NullLogger.Instance;
        Lease = new(() => machine.BootMs, machine.Renew) { RenewOne = machine.Renew };
        Grants = new LeaseGrants(Lease.Pauses.Now, () => Lease.UnconfirmedMs);
        var own = new AgentMachine(this);
        _replicas = new(cluster.Rules.Machine(own), Time, CancellationToken.None);
        _pulls = new(own.PullAsync, Reports, Time, Logger, CancellationToken.None);
        _servers = new(this);
        Kept = new(this, _servers);
    }

    public SimulatedCluster Cluster => _cluster;

    public SimulatedMachine Machine => _machine;

    public string NodeId => _machine.Name;

    public AgentThread Thread { get; }

    public AgentTime Time { get; }

    public ILogger Logger { get; }

    public bool IsPaused { get; private set; }

    public long StartedMs { get; }

    public long ResumedMs { get; private set; }

    public ObservedReports Reports { get; } = new();

    public NodeLease Lease { get; }

    public LeaseGrants Grants { get; }

    /// <summary>Tells this run of the agent apart from all others.</summary>
    public string Process => $"{NodeId}at{StartedMs}";

    public KeptImages Kept { get; }

    public KeptCopies Copies => field ??= new(this);

    public OwnedVolumes Owned => field ??= new OwnedVolumes(this);

    public ServedVolumes Serving => field ??= new ServedVolumes(this);

    public KeptFiles Files => field ??= new KeptFiles(this);

    public SleepWatch Sleep => field ??= new SleepWatch(_machine.Routes, Reports.Nudge, Time, Logger);

    public ReplicaTable Replicas => _replicas;

    /// <summary>The stop that the agent has announced. Null: it has not begun to stop.</summary>
    public PlannedStop? Stop { get; set; }

    public AssignedNetworks Plane { get; } = new();

    /// <summary>The virtual time at which the current session began. Null: the agent has no session.</summary>
    public long? ConnectedSinceMs => _servers.Last?.SinceMs;

    public void Start() => Do(() =>
    {
        if (_machine.Plane is { } known)
            Plane.Merge(known);
        foreach (var stray in _machine.Containers.Keys.Where(id => !_machine.Records.ContainsKey(id)).ToList())
            _machine.Forget(stray);
        _replicas.Resume([.. _machine.Records.Values]);
        _ = _cluster.Rules.FenceAsync(_replicas, Lease, Time);
        _ = Sleep.RunAsync(CancellationToken.None);
        if (_cluster.SharesVolumes)
            Serving.Look();
        _ = new SessionLoop(
            _servers, new SimulatedNode(this, _servers), _replicas, _pulls, Reports, Lease, Time,
            new Random(_cluster.Dice.Between(0, int.MaxValue - 1)), Logger).RunAsync(CancellationToken.None);
    });

    /// <param name="orderly">Whether only the process ends, so that the kernel closes its connections. False: the
    /// machine loses power.</param>
    public void Die(bool orderly)
    {
        _isDead = true;
        _deferred.Clear();
        if (orderly)
            _servers.Last?.Close();
    }

    public void Pause() => IsPaused = true;

    public void Resume()
    {
        if (!IsPaused)
            return;
        (IsPaused, ResumedMs) = (false, _cluster.Time.NowMs);
        for (var left = _deferred.Count; left > 0 && !IsPaused && !_isDead; left--)
            Thread.Run(_deferred.Dequeue());
    }

    /// <summary>Runs the action unless the process has died. While the process is paused, the action waits.</summary>
    public void Do(Action action)
    {
        if (_isDead)
            return;
        if (IsPaused)
            _deferred.Enqueue(action);
        else
            Thread.Run(action);
    }

    public void After(long delayMs, Action action) => _cluster.Time.After(delayMs, () => Do(action));

    /// <summary>Simulates local work, which takes longer on a slow machine.</summary>
    public Task WorkAsync(long takesMs, CancellationToken cancellationToken) =>
        Task.Delay(TimeSpan.FromMilliseconds(takesMs + _machine.SlowMs), Time, cancellationToken);
}
