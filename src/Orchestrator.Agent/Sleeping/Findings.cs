using Orchestrator.Model;

namespace Orchestrator.Agent.Sleeping;

/// <summary>The result of one look for use, as ids of services.</summary>
/// <param name="Used">They have had a request, a connection or a busy replica.</param>
/// <param name="Waiting">A request waits for them.</param>
/// <param name="Monitored">The request of a monitor is open, so they must not stop yet.</param>
internal sealed record Findings(
    IReadOnlyCollection<string> Used, IReadOnlyCollection<string> Waiting, IReadOnlyCollection<string> Monitored)
{
    /// <summary>Tells for services in <see cref="Used"/> what has used them.</summary>
    public Dictionary<string, SleepUse> Uses { get; init; } = [];
}
