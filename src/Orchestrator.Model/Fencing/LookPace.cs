namespace Orchestrator.Model.Fencing;

/// <summary>Decides how often the leader looks at the signs of life. While all nodes are heard in time, most looks
/// would learn nothing.</summary>
public static class LookPace
{
    public const long AlertMs = 200, CalmMs = 500;

    /// <summary>Returns the longest wait until the next look. No node is noticed later because of a calm wait.
    /// </summary>
    public static long PeriodMs(long heartbeatMs, SilenceLimits limits, IReadOnlyList<NodeSigns> all)
    {
        var firstStepMs = Math.Min(limits.SilentMs, WitnessChoice.LateAfterMs(limits));
        bool CanWait(NodeSigns signs) =>
            signs is { HasSession: true, Silence.WasHeard: true } && signs.Silence.Ms + CalmMs <= firstStepMs + AlertMs;
        // A gap of a whole heartbeat between two looks would count as a pause of the leader.
        return heartbeatMs >= 2 * CalmMs && all.All(CanWait) ? CalmMs : AlertMs;
    }
}
