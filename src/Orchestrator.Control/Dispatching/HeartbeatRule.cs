using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>The interval at which agents send heartbeats, and this server's <c>--node-down-after</c>.</summary>
public sealed record HeartbeatRule(TimeSpan Period, TimeSpan? DownAfter)
{
    public static HeartbeatRule Default { get; } = new(TimeSpan.FromSeconds(1), null);

    public SilenceLimits LimitsOf(ClusterState state) =>
        SilenceLimits.Of(state, (long)(DownAfter?.TotalMilliseconds ?? 0));
}
