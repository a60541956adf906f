namespace Orchestrator.Model.Planning;

/// <summary>The nodes that leave in a forecast.</summary>
/// <param name="IsDrain">False if they are lost without a warning, and never return.</param>
/// <param name="HasLeader">False if the servers lose their quorum, too.</param>
internal sealed record Departure(IReadOnlySet<string> NodeIds, bool IsDrain, bool HasLeader = true)
{
    public static Departure None { get; } = new Departure(new HashSet<string>(), IsDrain: false);

    /// <summary>True if replicas end one at a time, and the smallest first. Otherwise all end at once.</summary>
    public bool IsInTurn { get; init; }

    public IReadOnlySet<string> LostIds => IsDrain ? None.NodeIds : NodeIds;

    public bool Takes(Replica replica) => NodeIds.Contains(replica.NodeId);

    /// <summary>Returns whether the node works afterwards, which a drained one does.</summary>
    public bool Spares(Node? node) => node.Answers() && !LostIds.Contains(node!.Id);
}
