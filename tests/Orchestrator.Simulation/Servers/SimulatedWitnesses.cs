using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Servers;

/// <summary>Tells a leader what the other machines see. The choice of witnesses is real, and their trials are not.
/// </summary>
internal sealed class SimulatedWitnesses(SimulatedCluster cluster, SimulatedServer leader, LeaderWork work)
{
    private const long LateMs = 1500, AnswerMs = 50;

    private readonly Witnesses _witnesses = new(cluster.Time);
    private readonly Dictionary<string, long> _answeredMs = [];

    /// <summary>Returns the followers that have missed several heartbeats.</summary>
    public IReadOnlyList<string> LateServers()
    {
        foreach (var server in cluster.Servers)
            if (!_answeredMs.ContainsKey(server.Name)
                || (server.IsRunning && cluster.Network.ReachBoth(leader.Name, server.Name)))
                _answeredMs[server.Name] = cluster.Time.NowMs;
        return [.. _answeredMs.Where(each => cluster.Time.NowMs - each.Value > LateMs).Select(each => each.Key)];
    }

    /// <summary>Adds the answers of witnesses to the signs, and asks the next questions.</summary>
    public IReadOnlyList<NodeSigns> Add(IReadOnlyList<NodeSigns> heard)
    {
        var all = heard.Select(signs => signs with
        {
            HasSession = work.Session(signs.NodeId) is not null,
            Reach = _witnesses.About(signs.NodeId),
        }).ToList();
        foreach (var (witness, trial) in _witnesses.Ask(leader.State, cluster.Limits, all))
        {
            var answer = new PeerTrial(trial) { Reached = Reaches(witness, trial.NodeId) };
            work.After(answer.Reached ? AnswerMs : WitnessChoice.TrialMs, () => _witnesses.Hear(witness, answer));
        }
        return all;
    }

    // The port belongs to a child of the agent, so it answers while the agent is paused.
    private bool Reaches(string witness, string nodeId) => cluster.Network.ReachBoth(witness, nodeId)
        && cluster.Machines.Any(machine => machine.Name == nodeId && machine.Agent is not null);
}
