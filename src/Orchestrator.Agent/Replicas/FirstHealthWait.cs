using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Replicas;

/// <summary>Keeps a replica running that writes data and was never healthy. It may be importing or migrating, and its
/// successor would take the half-written files for complete.</summary>
/// <param name="spec">The spec of the replica.</param>
/// <param name="observed">Returns the present state of the replica.</param>
/// <param name="observe">Reports a new state.</param>
/// <param name="time">The clock that limits the reports.</param>
internal sealed class FirstHealthWait(
    ServiceSpec spec, Func<Observed> observed, Action<Observed> observe, TimeProvider time)
{
    private const string Words = "writes data, so it may take longer to become healthy; its check fails";

    // The output of a check may differ each time, and each report is a change in the cluster's log.
    private static readonly TimeSpan s_reportPause = TimeSpan.FromMinutes(1);

    private long? _reportedAt;

    /// <summary>Returns whether the replica runs on although its check has failed too often. It then counts as
    /// starting, because an unhealthy replica can never become healthy.</summary>
    public bool Spares(string output)
    {
        var known = observed();
        if (known.Health >= Model.Health.Healthy || !spec.WritesData())
            return false;
        if (_reportedAt is { } last && time.GetElapsedTime(last) < s_reportPause)
            return true;
        _reportedAt = time.GetTimestamp();
        // The readiness probe's output already says why the replica has no traffic.
        var waiting = known.NotReady ? known.Clone() : known.Saying(output.Length > 0 ? $"{Words}: {output}" : Words);
        waiting.Health = Model.Health.Starting;
        observe(waiting);
        return true;
    }
}
