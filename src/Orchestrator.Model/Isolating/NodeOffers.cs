using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Tells which isolation a node offers.</summary>
public static class NodeOffers
{
    public const string OldAgent = "the agent is of an earlier release";

    /// <summary>Returns null if the level is offered.</summary>
    public static string? FindObstacle(IEnumerable<IsolationTrial> trials, Isolation level)
    {
        if (level == Isolation.None)
            return null;
        var obstacle = trials.FirstOrDefault(trial => trial.Level == level)?.Obstacle ?? OldAgent;
        return obstacle.Length == 0 ? null : obstacle;
    }

    public static string? FindObstacle(Node node, Isolation level) =>
        FindObstacle(node.Description?.Isolations ?? [], level);

    /// <summary>Returns why the node gets no new replica, as the rest of a sentence, or null.</summary>
    public static string? FindLack(Node node, ServiceSpec spec)
    {
        if (FindObstacle(node, spec.IsolationLevel()) is { } obstacle)
            return $"does not offer the isolation {spec.IsolationLevel().Word()} ({obstacle})";
        if (node.Description?.ChangesEgress != true && spec.HasEgressList()
            && EgressLists.Of(spec).Any(EgressLists.HasInternet))
            return $"does not offer {EgressLists.InternetFeature} ({OldAgent})";
        return Obeys(node.Description, spec) ? null : $"does not offer egress lists ({OldAgent})";
    }

    public static bool Offers(Node node, ServiceSpec spec) => FindLack(node, spec) is null;

    /// <summary>Returns false if the agent would run the replica without its limits. An agent whose trial has failed
    /// does not do that, so it keeps its replicas.</summary>
    public static bool Obeys(NodeDescription? agent, ServiceSpec spec) =>
        (spec.IsolationLevel() == Isolation.None || agent?.Isolations.Count > 0)
        && (!spec.HasEgressList() || agent?.LimitsEgress == true);
}
