using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Leading;

/// <summary>Holds what exists only while this server is the leader. Each subject adds its own loops and objects.
/// </summary>
internal sealed class LeaderWork
{
    private readonly List<Func<CancellationToken, Task>> _firstSteps = [], _loops = [];
    private readonly Dictionary<Type, object> _parts = [];

    public LeaderWork(LeaderSettings settings, Leadership leadership, CancellationToken lost)
    {
        (Settings, Lost, Term) = (settings, lost, leadership.Term);
        Logger = settings.Loggers.CreateLogger("leader");
        Proposals = new LeaderProposals(settings.Proposals, Term, Logger);
        Heartbeats = Heartbeats.Of(Store.State, settings.Heartbeat, settings.Time);
        Uses = new ReplicaUses(Clock);
        var (returns, departures) = (new ReturnWait(Store, settings.Time, Logger), new Departures(settings.Time));
        Sessions = new Sessions(Store, Proposals, Clock, settings.Heartbeat, Heartbeats, departures, Uses, Logger)
        {
            Returned = returns.Over,
        };
        Streams = new AgentStreams(Sessions);
        Returns = returns;
        AddLoop(new ClockSteps(Store, Proposals, Clock, Logger).RunAsync);
        AddLoop(Sessions.RunAsync);
    }

    public LeaderSettings Settings { get; }
    public ILogger Logger { get; }
    public LeaderProposals Proposals { get; }
    public Sessions Sessions { get; }
    public AgentStreams Streams { get; }
    public ReplicaUses Uses { get; }
    public Heartbeats Heartbeats { get; }
    public ReturnWait Returns { get; }
    public CancellationToken Lost { get; }
    public ulong Term { get; }

    public ReplicatedStore Store => Settings.Store;
    public LeaderClock Clock => Settings.Proposals.Clock;
    public Func<DataKey?> Key => Settings.Key;

    /// <summary>Adds a step that ends before any loop begins.</summary>
    public void AddFirstStep(Func<CancellationToken, Task> step) => _firstSteps.Add(step);

    public void AddLoop(Func<CancellationToken, Task> loop) => _loops.Add(loop);

    /// <summary>Keeps an object of a subject for this leadership, so that the subject's calls can find it.</summary>
    public T Keep<T>(T part)
        where T : class
    {
        _parts.Add(typeof(T), part);
        return part;
    }

    public T Get<T>() => (T)_parts[typeof(T)];

    public async Task RunAsync(CancellationToken cancellation)
    {
        foreach (var step in _firstSteps)
            await step(cancellation);
        await Together.RunAsync(cancellation, [.. _loops]);
    }
}
