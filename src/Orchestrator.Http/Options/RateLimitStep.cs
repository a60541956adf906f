using System.Diagnostics;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>rate_limit</c>.</summary>
internal sealed class RateLimitStep(RateLimit limit) : RouteStep
{
    private const int ClientsMax = 30_000;

    private readonly RateTable _table = new(limit, ClientsMax);

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits) =>
        _table.Take(edits.Client, Stopwatch.GetElapsedTime(0)) is { Ticks: > 0 } wait
            ? new(OwnAnswer.Because(429, "too many requests", (long)Math.Ceiling(wait.TotalSeconds))) : default;
}
