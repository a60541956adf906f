namespace Orchestrator.Model.Reconciling;

/// <summary>Joins the operations of several passes of the reconciler into one change. A later pass may choose a node
/// for a replica that an earlier pass creates, or may remove it again. Then the operation that creates the replica is
/// changed or removed, and no second one is added.</summary>
internal sealed class Decisions
{
    private const int GivenUp = -1;

    private readonly List<Operation?> _operations = [];
    private readonly Dictionary<string, int> _made = new(StringComparer.Ordinal);

    public Decisions(params IEnumerable<Operation> operations)
    {
        foreach (var operation in operations)
            Add(operation);
    }

    public IReadOnlyList<Operation> Operations => [.. _operations.OfType<Operation>()];

    private void Add(Operation operation)
    {
        if (Changed(operation) is not { } id || !_made.TryGetValue(id, out var index))
            Append(operation);
        else if (index != GivenUp)
        {
            var changed = Changed(_operations[index]!.CreateReplica, operation);
            (_operations[index], _made[id]) = (null, GivenUp);
            // Create the replica at the position of the later operation, and not at that of the earlier one. Operations
            // between the two may stop other replicas, and this one needs their room.
            if (changed is not null)
                Append(new() { CreateReplica = changed });
        }
    }

    private void Append(Operation operation)
    {
        if (operation.CreateReplica is { } made)
            _made[made.Id] = _operations.Count;
        _operations.Add(operation);
    }

    private static string? Changed(Operation operation) =>
        operation.AssignReplica?.ReplicaId ?? operation.SetMessage?.ReplicaId ?? operation.PrepareReplica?.ReplicaId
        ?? operation.SetDesired?.ReplicaId ?? operation.RemoveReplica?.ReplicaId;

    /// <summary>Returns the new replica with the changes of the operation, or null if the operation stops or removes
    /// it.</summary>
    private static Replica? Changed(Replica made, Operation operation)
    {
        var next = made.Copy();
        switch (operation.KindCase)
        {
            case Operation.KindOneofCase.AssignReplica:
                next.NodeId = operation.AssignReplica.NodeId;
                next.Gpus.Add(operation.AssignReplica.Gpus);
                next.SharedVolumes.Add(operation.AssignReplica.SharedVolumes);
                (next.Message, next.Reason) = ("", ReplicaReason.None);
                return next;
            case Operation.KindOneofCase.SetMessage:
                (next.Message, next.Reason) = (operation.SetMessage.Message, operation.SetMessage.Reason);
                return next;
            case Operation.KindOneofCase.PrepareReplica:
                next.Preparation = operation.PrepareReplica.Preparation;
                return next;
            default:
                return null;
        }
    }
}
