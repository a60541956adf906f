using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>Tells a load balancer whether to send clients to this node. The servers play no part, because all nodes
/// would otherwise leave together when the leader is lost.</summary>
public sealed class Readiness(TimeProvider time)
{
    public const string Path = "/.well-known/orc/ready";

    private const long Never = long.MinValue;

    // An agent restarts within this time. Without one, the routes would soon lead to replicas that are gone.
    private static readonly TimeSpan AgentTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromMinutes(2);
    private static readonly HeaderEdit NoCache = HeaderEdit.Set("Cache-Control", "no-store");

    private long _asked = Never, _alone = Never;
    private volatile bool _isDrained, _isShuttingDown;

    /// <summary>True if somebody has asked lately, so that a load balancer probably sends clients here.</summary>
    public bool IsWatched => Since(Volatile.Read(ref _asked)) < MaxCheckInterval;

    public bool IsShuttingDown => _isShuttingDown;

    public void SetDrained(bool isDrained) => _isDrained = isDrained;

    public void BeginShutdown() => _isShuttingDown = true;

    /// <summary>A new agent shows that a shutdown was called off. A drain lasts until the leader ends it.</summary>
    public void MeetAgent()
    {
        _isShuttingDown = false;
        Volatile.Write(ref _alone, Never);
    }

    public void LoseAgent() => Volatile.Write(ref _alone, time.GetTimestamp());

    internal OwnAnswer Answer()
    {
        Volatile.Write(ref _asked, time.GetTimestamp());
        var obstacle = _isShuttingDown ? "this node shuts down"
            : _isDrained ? "this node is drained"
            : Since(Volatile.Read(ref _alone)) > AgentTimeout ? "the agent of this node does not run" : null;
        return obstacle is null ? OwnAnswer.Text(200, "ready\n", NoCache)
            : OwnAnswer.Text(503, $"503: {obstacle}\n", NoCache);
    }

    private TimeSpan? Since(long timestamp) => timestamp == Never ? null : time.GetElapsedTime(timestamp);
}
