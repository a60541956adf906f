using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Tells which isolation a node offers.</summary>
public static class NodeOffers
{
    /// <summary>Returns null if the level is offered.</summary>
    public static string? FindObstacle(IEnumerable<IsolationTrial> trials, Isolation level)
    {
        if (level == Isolation.None)
            return null;
        var obstacle = trials.FirstOrDefault(trial => trial.Level == level)?.Obstacle
            ?? "the node has not reported a trial of it";
        return obstacle.Length == 0 ? null : obstacle;
    }

    public static string? FindObstacle(Node node, Isolation level) =>
        FindObstacle(node.Description?.Isolations ?? [], level);

    /// <summary>Returns why the node gets no new replica, as the rest of a sentence, or null.</summary>
    public static string? FindLack(Node node, ServiceSpec spec) =>
        FindObstacle(node, spec.IsolationLevel()) is { } obstacle
            ? $"does not offer the isolation {spec.IsolationLevel().Word()} ({obstacle})" : null;

    public static bool Offers(Node node, ServiceSpec spec) => FindLack(node, spec) is null;

    /// <summary>Returns false for an agent that knew no limits. Stored log entries can name such agents, and must be
    /// refused as they were.</summary>
    internal static bool Obeys(NodeDescription? agent, ServiceSpec spec) =>
        (spec.IsolationLevel() == Isolation.None || agent?.Isolations.Count > 0)
        && (!spec.HasEgressList() || agent?.LimitsEgress == true);
}
