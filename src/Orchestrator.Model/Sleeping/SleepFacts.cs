namespace Orchestrator.Model.Sleeping;

/// <summary>What the leader knows about the use of services. It is in no state, so it costs no log entries.</summary>
/// <param name="Reports">The last report of each connected node, by the node's id.</param>
/// <param name="Held">The ids of services in which the leader runs a command.</param>
public sealed record SleepFacts(IReadOnlyDictionary<string, SleepReport> Reports, IReadOnlySet<string> Held)
{
    public static SleepFacts None { get; } =
        new SleepFacts(new Dictionary<string, SleepReport>(), new HashSet<string>());
}
