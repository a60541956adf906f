using Orchestrator.Model.State;

namespace Orchestrator.Model.Alerts;

/// <summary>Counts how often machines are lost and return. Such a machine is one alert, even if no loss lasts long.
/// </summary>
internal sealed class RepeatedLosses
{
    private const long WindowMs = 600_000, SteadyMs = 300_000;
    private const int LossesLeast = 3;

    private readonly List<(string Machine, long AtMs)> _returns = [];
    private Dictionary<string, long> _readySince = [];
    private HashSet<string> _lost = [];

    /// <param name="findings">The findings of this round, among which are the machines that are lost now.</param>
    public IReadOnlyList<Finding> Next(ClusterState state, IEnumerable<Finding> findings, long nowMs)
    {
        var lost = findings.Where(AlertRules.IsLoss).Select(finding => finding.Machine).ToHashSet();
        var ready = state.Nodes.Values.Where(node => node.Status == NodeStatus.NodeReady).DistinctBy(n => n.Hostname)
            .ToDictionary(node => node.Hostname, node => node.StatusSinceMs);
        // A loss can begin and end between two rounds.
        var unseen = ready.Where(node => _readySince.GetValueOrDefault(node.Key, node.Value) != node.Value);
        _returns.RemoveAll(back => Math.Abs(nowMs - back.AtMs) > WindowMs + SteadyMs);
        _returns.AddRange(_lost.Except(lost).Union(unseen.Select(node => node.Key)).Select(name => (name, nowMs)));
        (_lost, _readySince) = (lost, ready);
        return
        [
            .. from returns in _returns.GroupBy(back => back.Machine, back => back.AtMs)
            let count = returns.Count(atMs => returns.Max() - atMs <= WindowMs)
            where nowMs - returns.Max() < SteadyMs && IsInUse(state, returns.Key)
            where count >= (HasAlert(state, returns.Key) ? LossesLeast - 1 : LossesLeast)
            select new Finding
            {
                Machine = returns.Key, Subject = ready.ContainsKey(returns.Key) ? "agent" : "server",
                Problem = $"the machine was lost {count} times within ten minutes",
                Remedy = "repair its network or its power, or drain it; run there: orc doctor --machine",
            },
        ];
    }

    private static bool HasAlert(ClusterState state, string machine) => state.Alerts.Alerts.Any(alert =>
        alert.EndedMs == 0 && AlertRules.IsLoss(alert.Finding) && alert.Finding.Machine == machine);

    private static bool IsInUse(ClusterState state, string machine) =>
        state.Nodes.Values.Any(node => node.Hostname == machine && node.Availability == Availability.Active)
        || state.Cluster?.Servers.Any(server => server.Hostname == machine) == true;
}
