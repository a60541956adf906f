using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>A simulated server with its process, its clock and its position in the log. While it believes that it is
/// the leader, it also does a leader's work.</summary>
internal sealed class SimulatedServer(SimulatedCluster cluster, string name)
{
    private static readonly StoreOptions s_options = new() { Directory = "", ListenAddress = "", PublicAddress = "" };

    // A paused process runs these actions when it is resumed.
    private readonly Queue<Action> _deferred = new();
    private readonly List<Proposal> _late = [];
    private int _incarnation;
    private int _applied;
    private LeaderClock? _clock;

    public string Name => name;

    public bool IsUp { get; private set; } = true;

    public bool IsPaused { get; private set; }

    public bool IsRunning => IsUp && !IsPaused;

    /// <summary>The difference between the server's clock and the right time.</summary>
    public long ClockOffsetMs { get; set; }

    /// <summary>The time of the server's clock. After the clock was set, a leader continues with the old time until the
    /// state has been adjusted.</summary>
    public long WallMs => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Only runs with standbys need the cluster's time.</summary>
    public long ClusterMs => cluster.HasStandbys ? Clock.ClusterMs : 0;

    public void Stamp(Change change) => Clock.Stamp(change);

    public ClusterState State => cluster.Log.StateAt(_applied);

    public int AppliedCount => _applied;

    /// <summary>Tracks the cluster's time by the changes in the log. A restarted process begins anew.</summary>
    public ClusterTime Time { get; private set; } = new(cluster.Time);

    /// <summary>The work as leader. Null: the server does not believe that it is the leader.</summary>
    public LeaderWork? Work { get; private set; }

    /// <summary>The term in which the server believes to be the leader. 0: it does not.</summary>
    public ulong LeadsTerm => Work?.Term ?? 0;

    /// <summary>The server's proposals that will never be committed.</summary>
    public List<Proposal> Doomed { get; } = [];

    public void Do(Action action)
    {
        if (IsPaused)
            _deferred.Enqueue(action);
        else if (IsUp)
            action();
    }

    /// <summary>Runs the action later, unless the process has crashed before.</summary>
    public void After(long delayMs, Action action)
    {
        var incarnation = _incarnation;
        cluster.Time.After(delayMs, () =>
        {
            if (incarnation == _incarnation)
                Do(action);
        });
    }

    /// <param name="answer">Receives the result, and is called at most once. It is not called after a crash. Null: the
    /// outcome is unknown.</param>
    public void Propose(ulong leadership, Change change, Action<ChangeResult?> answer) => Propose(leadership, leadership, change, answer);

    private void Propose(ulong leadership, ulong decidedIn, Change change, Action<ChangeResult?> answer)
    {
        var (incarnation, answered) = (_incarnation, false);
        var proposal = cluster.Log.Propose(this, leadership, decidedIn, change, result => Do(() =>
        {
            if (answered || incarnation != _incarnation)
                return;
            answered = true;
            answer(result);
        }));
        After((long)s_options.ProposeTimeout.TotalMilliseconds, () => proposal.Answer(null));
    }

    public void CatchUp(int count)
    {
        if (count <= _applied)
            return;
        foreach (var entry in cluster.Log.Entries.Skip(_applied).Take(count - _applied))
            Time.Follow(entry.Change, entry.Result, entry.State.Cluster);
        _applied = count;
        Work?.SeeState();
    }

    public void Win(ulong term)
    {
        StepDown();
        CatchUp(cluster.Log.Entries.Count);
        Work = new LeaderWork(cluster, this, term);
        new ClockShiftLoop(this, Clock, Work).Start();
        Work.Start();
        // Changes that this server queued as a former leader may reach the log in the new term, where they must be
        // refused.
        foreach (var late in _late)
            Propose(term, late.DecidedIn, late.Change, _ => { });
        _late.Clear();
    }

    /// <summary>Makes this server step down some time later, because it may no longer be the leader.</summary>
    public void Lose()
    {
        if (Work is not { IsDoubted: false } work)
            return;
        work.IsDoubted = true;
        After(cluster.Dice.Between(20, 1200), () =>
        {
            if (Work == work)
                StepDown();
        });
    }

    public void Crash(bool machine)
    {
        cluster.Trace.Write(name, $"{(machine ? "its machine is lost" : "crashes")}");
        _incarnation++;
        (IsUp, IsPaused) = (false, false);
        _deferred.Clear();
        Doomed.Clear();
        _late.Clear();
        Work?.End(told: false);
        Work = null;
        Clock.Release();
        if (machine)
            cluster.Network.Lose(name);
        else
            cluster.Network.Break(name);
    }

    public void Restart()
    {
        if (IsUp)
            return;
        cluster.Trace.Write(name, $"starts");
        cluster.Network.Break(name);
        IsUp = true;
        Time = new(cluster.Time);
        FollowLeader();
    }

    public void Pause()
    {
        cluster.Trace.Write(name, $"is paused");
        IsPaused = true;
    }

    public void Resume()
    {
        if (!IsPaused)
            return;
        cluster.Trace.Write(name, $"goes on");
        IsPaused = false;
        for (var left = _deferred.Count; left > 0 && IsRunning; left--)
            _deferred.Dequeue()();
        if (Work is { } work && (cluster.Log.Leader != this || cluster.Log.Term != work.Term))
            Lose();
    }

    /// <summary>Makes a leader without a majority step down, and lets a follower catch up with the leader.</summary>
    public void Look()
    {
        if (Work is { } work && !cluster.Log.IsLeader(this, work.Term) && IsRunning)
            Lose();
        FollowLeader();
    }

    private void FollowLeader()
    {
        if (cluster.Log.Leader is { } leader && leader != this && cluster.Network.ReachBoth(leader.Name, name))
            After(cluster.Dice.Between(5, 50), () => CatchUp(cluster.Log.Entries.Count));
    }

    private LeaderClock Clock => _clock ??= new(new WallClock(cluster.Time, () => SimulatedCluster.EpochMs + cluster.Time.NowMs + ClockOffsetMs), () => State.Cluster?.ClockShiftMs ?? 0);

    private void StepDown()
    {
        if (Work is not { } work)
            return;
        cluster.Trace.Write(name, $"no longer leads term {work.Term}");
        Work = null;
        Clock.Release();
        work.End(told: true);
        foreach (var proposal in Doomed.ToList())
        {
            if (proposal.Change.RequestId.Length == 0 && cluster.Dice.Chance(50))
                _late.Add(proposal);
            proposal.Answer(null);
        }
        Doomed.Clear();
    }
}
