using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Execution;

namespace Orchestrator.Control.Leading;

/// <summary>Holds what exists only while this server is the leader. Each subject adds its own loops and objects.
/// </summary>
internal sealed class LeaderWork
{
    private readonly List<Func<CancellationToken, Task>> _firstSteps = [];
    private readonly List<BackgroundLoop> _loops = [];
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
        // All decisions need a steady clock, and the agents must register anew if their messages were not handled.
        _loops.Add(BackgroundLoop.Vital("clock", new ClockSteps(Store, Proposals, Clock, Logger).RunAsync));
        _loops.Add(BackgroundLoop.Vital("sessions", Sessions.RunAsync));
        AddLoop("return of nodes", returns.RunAsync);
    }

    public LeaderSettings Settings { get; }
    public ILogger Logger { get; }
    public LeaderProposals Proposals { get; }
    public Sessions Sessions { get; }
    public AgentStreams Streams { get; }
    public ReplicaUses Uses { get; }
    public Heartbeats Heartbeats { get; }
    public CancellationToken Lost { get; }
    public ulong Term { get; }

    public ReplicatedStore Store => Settings.Store;
    public LeaderClock Clock => Settings.Proposals.Clock;
    public Func<DataKey?> Key => Settings.Key;
    public Supervisor Supervisor => Settings.Supervisor;

    /// <summary>Adds a step that ends before any loop begins.</summary>
    public void AddFirstStep(Func<CancellationToken, Task> step) => _firstSteps.Add(step);

    /// <summary>Adds a loop that begins again after a failure, while the others go on.</summary>
    public void AddLoop(string name, Func<CancellationToken, Task> run) => _loops.Add(new BackgroundLoop(name, run));

    /// <summary>Adds a loop that acts on the outside or on a schedule, and so must not run in a drill.</summary>
    public void AddLoopUnlessDrill(string name, Func<CancellationToken, Task> run)
    {
        if (Store.State.Cluster is not { IsDrill: true })
            AddLoop(name, run);
    }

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
        await Supervisor.RunAsync(_loops, cancellation);
    }
}
