using Orchestrator.Control.Membership;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Gives the guarantees of Raft without its protocol. Each term has one leader, and committed changes stay.
/// Changes that are only proposed may be lost, or be committed by the next leader. A leader without a majority still
/// acts as leader for a while.</summary>
internal sealed class ReplicatedLog(SimulatedCluster cluster)
{
    private const int TickMs = 100, ElectionMsMin = 500, ElectionMsMax = 1500;

    // The first state contains only the cluster's own record with its format level.
    private readonly ClusterState _founded = Found(cluster.Rules);

    private readonly List<LogEntry> _entries = [];
    private readonly List<Proposal> _pending = [];
    private long? _electionMs;

    // A restore takes the revision back by this number, while the list of entries goes on.
    private ulong _undone;

    public IReadOnlyList<LogEntry> Entries => _entries;

    public ulong Term { get; private set; }

    /// <summary>The elected leader. It can commit changes only while it reaches a majority.</summary>
    public SimulatedServer? Leader { get; private set; }

    public ClusterState Newest => _entries.Count > 0 ? _entries[^1].State : _founded;

    /// <summary>The virtual time since which a working leader has reached a majority. Null: there is no such leader
    /// now.</summary>
    public long? SteadySinceMs { get; private set; }

    /// <summary>The additional time for each commit, because the disks or the network of the servers are
    /// slow.</summary>
    public int SlowMs { get; set; }

    public ClusterState StateAt(int applied) => applied == 0 ? _founded : _entries[applied - 1].State;

    public void Start() => Tick();

    public bool IsLeader(SimulatedServer server, ulong term) => server == Leader && term == Term && server.IsRunning && HasMajority(server);

    public Proposal Propose(SimulatedServer server, ulong term, ulong decidedIn, Change change, Action<ChangeResult?> answer)
    {
        var readyMs = cluster.Time.NowMs + cluster.Dice.Between(1, 6) + SlowMs;
        var proposal = new Proposal(change, decidedIn, term, readyMs, answer)
        {
            MaySurvive = cluster.Servers.Count == 1 || cluster.Servers.Any(s => s != server && s.IsUp && cluster.Network.Reaches(server.Name, s.Name)),
        };
        // Changes of a former leader are never committed. The server only learns that when it steps down.
        if (server != Leader || term != Term)
        {
            server.Doomed.Add(proposal);
            return proposal;
        }
        _pending.Add(proposal);
        cluster.Time.After(readyMs - cluster.Time.NowMs, Commit);
        return proposal;
    }

    /// <summary>Elects a leader, which may be the same one again.</summary>
    public void HoldElection()
    {
        var candidates = cluster.Servers.Where(s => s.IsRunning && HasMajority(s)).ToList();
        if (candidates.Count > 0)
            Elect(cluster.Dice.Of<SimulatedServer>(candidates));
    }

    /// <summary>Replaces all servers by new ones, which begin with a backup of the state.</summary>
    public void Restore(ClusterState backup)
    {
        foreach (var server in cluster.Servers.Where(server => server.IsUp))
            server.Crash(machine: true);
        _pending.Clear();
        var snapshot = Restoring.Begin(backup, nowMs: 0).ToSnapshot().Clone();
        snapshot.Cluster.RestoreId = $"restore{_entries.Count}";
        var state = ClusterState.FromSnapshot(snapshot);
        cluster.Trace.Write("all", $"the cluster is restored from revision {backup.Revision}");
        _entries.Add(_entries[^1] with { Revision = state.Revision, Change = new Change(), State = state });
        _undone = (ulong)_entries.Count - state.Revision;
        foreach (var server in cluster.Servers)
            server.CatchUp(_entries.Count);
    }

    private static ClusterState Found(Rules rules)
    {
        var cluster = new Cluster { Id = "sim", FormatLevel = rules.FirstLevel };
        // A machine can be lost as the calm begins, and the run must see its job fail within the time for recovery.
        cluster.Silence = new SilenceSettings { JobLostAfterMs = 240_000 };
        var change = new Change { Operations = { new Operation { PutCluster = cluster } } };
        return rules.Apply(ClusterState.Empty, change, revision: 0, term: 0, server: "").State;
    }

    private bool HasMajority(SimulatedServer server) =>
        2 * cluster.Servers.Count(s => s == server || (s.IsRunning && cluster.Network.ReachBoth(server.Name, s.Name))) > cluster.Servers.Count;

    private void Tick()
    {
        if (Leader is { } leader && leader.IsRunning && HasMajority(leader) && leader.LeadsTerm == Term)
        {
            _electionMs = null;
            SteadySinceMs ??= cluster.Time.NowMs;
            Commit();
        }
        else
        {
            SteadySinceMs = null;
            _electionMs ??= cluster.Time.NowMs + cluster.Dice.Between(ElectionMsMin, ElectionMsMax);
            if (cluster.Time.NowMs >= _electionMs)
                HoldElection();
        }
        cluster.Time.After(TickMs, Tick);
    }

    private void Elect(SimulatedServer server)
    {
        _electionMs = null;
        SteadySinceMs = null;
        Settle();
        Term += (ulong)cluster.Dice.Between(1, 2);
        var former = Leader;
        Leader = server;
        cluster.Trace.Write(server.Name, $"is elected in term {Term}");
        if (former is not null && former.IsUp)
            former.Lose();
        server.CatchUp(_entries.Count);
        server.Win(Term);
    }

    /// <summary>Decides what becomes of the former leader's proposals. The new leader has the first ones, and the
    /// others are lost.</summary>
    private void Settle()
    {
        var surviving = _pending.TakeWhile(p => p.MaySurvive && cluster.Dice.Chance(60)).ToList();
        foreach (var proposal in surviving)
            Append(proposal, answers: false);
        foreach (var proposal in _pending)
            Leader!.Doomed.Add(proposal);
        _pending.Clear();
    }

    private void Commit()
    {
        if (Leader is not { } leader || !IsLeader(leader, Term))
            return;
        while (_pending.Count > 0 && _pending[0].ReadyMs <= cluster.Time.NowMs)
        {
            var proposal = _pending[0];
            _pending.RemoveAt(0);
            Append(proposal, answers: true);
        }
    }

    private void Append(Proposal proposal, bool answers)
    {
        var before = Newest;
        var revision = (ulong)_entries.Count + 1 - _undone;
        var (state, result) = cluster.Rules.Apply(before, proposal.Change, revision, proposal.Term, Leader!.Name);
        var entry = new LogEntry(revision, proposal.Term, proposal.DecidedIn, proposal.Change, state, result);
        _entries.Add(entry);
        cluster.Checks.Applied(before, entry);
        if (answers)
            Leader.CatchUp(_entries.Count);
        foreach (var follower in cluster.Servers.Where(s => s != Leader))
            Follow(follower);
        if (answers)
            proposal.Answer(result);
    }

    private void Follow(SimulatedServer follower)
    {
        var count = _entries.Count;
        follower.After(cluster.Dice.Between(1, 20), () =>
        {
            if (Leader is { } leader && cluster.Network.ReachBoth(leader.Name, follower.Name))
                follower.CatchUp(count);
        });
    }
}
