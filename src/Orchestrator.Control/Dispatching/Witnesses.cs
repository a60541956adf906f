using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>Asks other nodes about those that the leader does not hear, and keeps their answers for a moment.</summary>
internal sealed class Witnesses(TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(WitnessChoice.TrialMs);

    // An answer stays valid beyond the next trial, so that one lost packet does not make a node look unreachable.
    private static readonly TimeSpan s_valid = 2.5 * s_period;

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Witness, string Suspect), long> _asked = [];
    private readonly Dictionary<(string Suspect, bool Reached), long> _answers = [];
    private readonly Dictionary<string, long> _rounds = [];
    private int _turn;

    /// <summary>Returns the questions that are due, with the nodes that must get them.</summary>
    public IReadOnlyList<(string WitnessId, PeerTrial Trial)> Ask(
        ClusterState state, SilenceLimits limits, IReadOnlyList<NodeSigns> all)
    {
        lock (_lock)
        {
            ForgetOld(_asked, s_valid);
            ForgetOld(_answers, s_valid);
            ForgetOld(_rounds, s_period);
            var due = WitnessChoice.Next(state, limits, all, _turn)
                .Where(question => !_rounds.ContainsKey(question.Trial.NodeId)).ToList();
            foreach (var (witness, trial) in due)
                _asked[(witness, trial.NodeId)] = _rounds[trial.NodeId] = time.GetTimestamp();
            _turn = (_turn + Math.Sign(due.Count)) % ushort.MaxValue;
            return due;
        }
    }

    /// <summary>Notes an answer. A node that was not asked cannot vouch for another.</summary>
    public void Hear(string witnessId, PeerTrial answer)
    {
        lock (_lock)
            if (_asked.ContainsKey((witnessId, answer.NodeId)))
                _answers[(answer.NodeId, answer.Reached)] = time.GetTimestamp();
    }

    public Reach About(string nodeId)
    {
        lock (_lock)
            return _answers.ContainsKey((nodeId, true)) ? Reach.Reached
                : _answers.ContainsKey((nodeId, false)) ? Reach.Unreached : Reach.Unknown;
    }

    private void ForgetOld<TKey>(Dictionary<TKey, long> times, TimeSpan age)
        where TKey : notnull
    {
        foreach (var (key, at) in times)
            if (time.GetElapsedTime(at) >= age)
                times.Remove(key);
    }
}
