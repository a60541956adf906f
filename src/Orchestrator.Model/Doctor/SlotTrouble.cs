namespace Orchestrator.Model.Doctor;

/// <summary>Why a slot of a service has no replica that works, and the change that would help.</summary>
internal sealed record SlotTrouble(string Cause, string Remedy)
{
    public RemedyKind Kind { get; init; } = RemedyKind.CheckService;

    public string ReplicaId { get; init; } = "";

    public int Restarts { get; init; }

    /// <summary>True if nothing has failed, and the replica only needs more time.</summary>
    public bool IsStart { get; init; }

    /// <summary>The node whose loss explains the trouble.</summary>
    public Node? Lost { get; init; }

    /// <summary>The node whose drain explains the trouble.</summary>
    public Node? Drained { get; init; }
}
