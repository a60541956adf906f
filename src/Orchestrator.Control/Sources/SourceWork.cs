using System.Collections.Concurrent;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Sources;

/// <summary>Holds the poll requests, live logs and findings of sources. A new leader begins without them.</summary>
internal sealed class SourceWork(LeaderWork work)
{
    private readonly ConcurrentDictionary<string, PollSignal> _signals = [], _pullSignals = [];
    private readonly ConcurrentDictionary<(string Id, string Part), Finding> _reported = [];
    private readonly ConcurrentDictionary<string, Comparison> _drifts = [];

    /// <summary>The logs of the runs that are under way, by the id of the source and the number of the run.</summary>
    public ConcurrentDictionary<(string Id, int Run), RunLog> Logs { get; } = [];

    public PollSignal SignalOf(string sourceId) => _signals.GetOrAdd(sourceId, _ => new PollSignal());

    /// <summary>Asks for the list of pull requests. It has its own task, so that it never delays a commit.</summary>
    public PollSignal PullSignalOf(string sourceId) => _pullSignals.GetOrAdd(sourceId, _ => new PollSignal());

    public void PollSoon(string name)
    {
        if (work.Store.State.Sources.TryGetValue(name, out var source))
            _ = SignalOf(source.Id).Ask(rereads: false);
    }

    /// <summary>Keeps a finding about a source, or ends it.</summary>
    public void Report(string source, string part, Finding? finding)
    {
        if (work.Store.State.Sources.GetValueOrDefault(source)?.Id is not { } id)
            return;
        if (finding is null)
            _reported.TryRemove((id, part), out _);
        else
            _reported[(id, part)] = finding;
    }

    public void Forget(string sourceId)
    {
        _signals.TryRemove(sourceId, out _);
        if (_pullSignals.TryRemove(sourceId, out var pulls))
            _ = pulls.Ask(rereads: false);
        _drifts.TryRemove(sourceId, out _);
        foreach (var key in _reported.Keys.Where(key => key.Id == sourceId))
            _reported.TryRemove(key, out _);
    }

    /// <summary>The alerts ask every few seconds, so the answer is kept until the state changes.</summary>
    public IReadOnlyList<StackDrift> DriftsOf(ClusterState state, GitSource source)
    {
        if (_drifts.TryGetValue(source.Id, out var known) && known.Revision == state.Revision)
            return known.Drifts;
        return (_drifts[source.Id] = new Comparison(state.Revision, Drift.Of(state, source))).Drifts;
    }

    /// <param name="nowMs">See <see cref="SourceFindings"/>.</param>
    public IEnumerable<Finding> FindingsOf(ClusterState state, GitSource source, long? nowMs) =>
        SourceFindings.Of(state, source, DriftsOf(state, source), nowMs)
            .Concat(_reported.Where(entry => entry.Key.Id == source.Id).Select(entry => entry.Value));

    /// <summary>Adds the findings of all sources to those about services.</summary>
    public IEnumerable<Finding> AddFindings(ClusterState state, IEnumerable<Finding> ofServices, long nowMs) =>
        RunTroubles.Merge(state, state.Sources.Values.SelectMany(each => FindingsOf(state, each, nowMs)), ofServices);

    private sealed record Comparison(ulong Revision, IReadOnlyList<StackDrift> Drifts);
}
