using Orchestrator.Model.Fencing;

namespace Orchestrator.Control.Dispatching;

/// <summary>The interval at which agents send heartbeats, and the silence after which a node is down.</summary>
public sealed record HeartbeatRule(TimeSpan Period, TimeSpan DownAfter)
{
    public static HeartbeatRule Default { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3));
}

/// <summary>
/// Tracks the time of each node's last message, by a monotonic clock in the leader's memory. After a change of the
/// leader, each node gets twice the usual time, because its agent must first find the new leader. Only one call may run
/// at a time.
/// </summary>
public sealed class Liveness
{
    /// <summary>The time for which a node may send no heartbeats after a restart of its agent was announced.</summary>
    private static readonly TimeSpan s_restart = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, long> _restarting = [], _announced = [];
    private readonly HeartbeatRule _rule;
    private readonly TimeProvider _time;
    private readonly Dictionary<string, (long At, bool Heard)> _nodes = [];
    private long _lastLook, _began;

    /// <summary>
    /// Expects heartbeats from nodes that were ready when this server became the leader. If none comes, they are down.
    /// </summary>
    public Liveness(HeartbeatRule rule, TimeProvider time, IEnumerable<string> expected)
    {
        (_rule, _time) = (rule, time);
        _lastLook = _began = time.GetTimestamp();
        foreach (var node in expected)
            _nodes[node] = (_lastLook, false);
    }

    public void Hear(string nodeId) => _nodes[nodeId] = (_time.GetTimestamp(), true);

    /// <summary>
    /// Announces that the agent of a node restarts now. The node is not marked as down meanwhile, because its
    /// containers go on running. During a long restart, this method must be called again.
    /// </summary>
    public void ExpectRestart(string nodeId) => _restarting[nodeId] = _time.GetTimestamp();

    /// <summary>Notes that an agent has announced its own restart. The node gets the same time as during an upgrade,
    /// until <see cref="EndRestart"/> is called.</summary>
    public void AnnounceRestart(string nodeId) => _announced[nodeId] = _time.GetTimestamp();

    /// <summary>Ends the time for an announced restart, because the agent is back or is not expected any
    /// more.</summary>
    /// <returns>False if the node had announced none.</returns>
    public bool EndRestart(string nodeId) => _announced.Remove(nodeId);

    public void Forget(string nodeId) => _nodes.Remove(nodeId);

    /// <summary>
    /// Returns the nodes that have been silent for too long. It must be called regularly, because a long gap between
    /// two calls is taken for a pause of this process. In a pause it receives no heartbeats, so the silence of all
    /// nodes is counted anew.
    /// </summary>
    public IReadOnlyList<string> Silent()
    {
        var now = _time.GetTimestamp();
        if (_time.GetElapsedTime(_lastLook, now) > _rule.Period)
            GiveNewTime(now);
        _lastLook = now;
        return
        [
            .. from node in _nodes
            where _time.GetElapsedTime(node.Value.At, now) > Patience(node.Value.Heard) && !IsRestarting(node.Key, now)
            select node.Key,
        ];
    }

    /// <summary>True if the node has sent a heartbeat lately, and this server was the leader then.</summary>
    public bool IsAlive(string nodeId) =>
        _nodes.TryGetValue(nodeId, out var node) && node.Heard && _time.GetElapsedTime(node.At) <= _rule.DownAfter;

    /// <summary>
    /// Returns the time since the node's last message. If there was none, it is the time since this server became the
    /// leader.
    /// </summary>
    public Silence SilenceOf(string nodeId)
    {
        var (at, heard) = _nodes.GetValueOrDefault(nodeId, (_began, false));
        return new(heard, (long)_time.GetElapsedTime(at).TotalMilliseconds);
    }

    private bool IsRestarting(string nodeId, long now) =>
        (_restarting.TryGetValue(nodeId, out var said) && _time.GetElapsedTime(said, now) <= s_restart)
        || (_announced.TryGetValue(nodeId, out said) && _time.GetElapsedTime(said, now) <= s_restart);

    private TimeSpan Patience(bool heard) => heard ? _rule.DownAfter : _rule.DownAfter * 2;

    private void GiveNewTime(long now)
    {
        _began = now;
        foreach (var node in _nodes.Keys)
            _nodes[node] = (now, false);
    }
}
