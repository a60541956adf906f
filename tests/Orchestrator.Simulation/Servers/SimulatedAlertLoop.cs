using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Plays the leader's rounds with one channel. The alerts stay out of the log, so that they change nothing
/// else in a run.</summary>
internal sealed class SimulatedAlertLoop(SimulatedCluster cluster)
{
    private const long PauseMs = 3000;

    private readonly AlertChannel _channel = new AlertChannel { Name = "ops" };
    private AlertBook _book = new AlertBook();
    private AlertRounds _rounds = new AlertRounds();
    private ulong _term;
    private long _lastMs;

    /// <summary>Returns the message of this moment, or null if none is due.</summary>
    public AlertMessage? Next()
    {
        if (cluster.Time.NowMs - _lastMs < PauseMs || cluster.Log is not { Leader: { } leader, Term: var term }
            || !cluster.Log.IsLeader(leader, term))
            return null;
        (_rounds, _term, _lastMs) = (term == _term ? _rounds : new AlertRounds(), term, cluster.Time.NowMs);
        var nowMs = cluster.HasStandbys ? leader.ClusterMs : leader.WallMs;
        var state = Apply(new ChangeAlerts(), nowMs);
        var change = cluster.Rules.Alerts(
            _rounds, state, [.. ClusterChecks.OfLost(state, []), .. WorkloadChecks.Of(state, nowMs)],
            [.. WorkloadChecks.Unserved(state, nowMs)], nowMs);
        state = change is null ? state : Apply(change, nowMs);
        if (AlertRules.DueFor(_channel, _book, nowMs).ToList() is not [_, ..] due)
            return null;
        Apply(new ChangeAlerts { Delivery = AlertRules.DeliveryOf(_channel, due) }, nowMs);
        return AlertMessage.Of(state, due, _rounds.Tracker.Present);
    }

    private ClusterState Apply(ChangeAlerts change, long nowMs)
    {
        var newest = cluster.Log.Newest;
        var draft = new Draft(newest, newest.Revision, newest.Term, nowMs) { Alerts = _book };
        AlertChanges.Apply(draft, change);
        _book = draft.Alerts;
        return draft.ToState(newest.Answered);
    }
}
