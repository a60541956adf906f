using Orchestrator.Model;

namespace Orchestrator.Http.Proxy;

/// <summary>The service that gets the requests for one host and path. <c>Backends</c> are its ready replicas.</summary>
public sealed record Destination<T>(HttpRoute Route, string ServiceId, IReadOnlyList<T> Backends)
{
    /// <summary>
    /// The percentage of requests that the canaries get together. Canaries are replicas with a new version. It is 0 if
    /// there are none.
    /// </summary>
    public int CanaryPercent { get; init; }

    public IReadOnlyList<T> Canaries { get; init; } = [];

    public IReadOnlyList<T> Others { get; init; } = [];

    /// <summary>Tells a client why no replica will come, or is null.</summary>
    internal string? StopReason => StopCause switch
    {
        StopCause.Person => "the service is stopped",
        StopCause.Cluster => "the cluster has stopped this preview; `orc preview ls` tells why",
        StopCause.Permit => "a permit of this stack is missing; `orc ps` tells which",
        StopCause.NoReplicas => "the service is scaled to 0",
        _ => null,
    };

    internal StopCause StopCause { private get; init; }

    /// <summary>The service for <c>forward_auth</c>; null if its URL names none of the cluster.</summary>
    public Destination<T>? Auth { get; init; }

    /// <summary>Null unless the service belongs to a preview.</summary>
    internal PreviewSite? Preview { get; init; }

    /// <summary>The steps that a request passes. They are set before the table is used.</summary>
    internal RouteStep[] Steps { get; set; } = [];

    /// <summary>Null unless the service has <c>x-orc-sleep</c>. It is set before the table is used.</summary>
    internal Sleeper? Sleeper { get; set; }

    /// <summary>Null unless the cluster replaces the only replica. It is set before the table is used.</summary>
    internal Gap? Gap { get; set; }

    /// <summary>The counters of the route, kept here so that only the first request looks them up.</summary>
    internal RouteRecords? Records { get; set; }

    /// <summary>
    /// Returns the replicas that may get a request: canaries or others, depending on a random number.
    /// </summary>
    /// <param name="draw">A random number from 0 to 99.</param>
    public IReadOnlyList<T> For(int draw) =>
        Canaries.Count == 0 || Others.Count == 0 ? Backends : draw < CanaryPercent ? Canaries : Others;
}
