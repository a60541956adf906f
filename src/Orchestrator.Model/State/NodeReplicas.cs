using System.Collections.Immutable;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>The replicas placed on one node, and the sums of the resources that the live ones reserve.</summary>
public sealed class NodeReplicas
{
    internal static NodeReplicas None { get; } = new() { All = ClusterState.ById<Replica>(), Preparing = ClusterState.ById<Replica>() };

    public required ImmutableSortedDictionary<string, Replica> All { get; init; }

    /// <summary>Replicas that have no node yet, but whose image this node already pulls. They reserve no resources here
    /// yet.</summary>
    public required ImmutableSortedDictionary<string, Replica> Preparing { get; init; }

    internal bool IsEmpty => All.IsEmpty && Preparing.IsEmpty;

    public int Live { get; private init; }

    public long ReservedNanoCpus { get; private init; }

    public long ReservedMemoryBytes { get; private init; }

    /// <summary>The sum of the <see cref="Sizes"/> of the live replicas.</summary>
    public long SizeBytes { get; private init; }

    internal NodeReplicas Put(Replica replica)
    {
        var all = All.SetItem(replica.Id, replica);
        return All.TryGetValue(replica.Id, out var old) ? With(all, old, -1).With(all, replica, 1) : With(all, replica, 1);
    }

    internal NodeReplicas Remove(Replica replica) => With(All.Remove(replica.Id), replica, -1);

    internal NodeReplicas Prepare(Replica replica) => With(Preparing.SetItem(replica.Id, replica));

    internal NodeReplicas EndPreparing(string replicaId) => With(Preparing.Remove(replicaId));

    private NodeReplicas With(ImmutableSortedDictionary<string, Replica> preparing) => new()
    {
        All = All,
        Preparing = preparing,
        Live = Live,
        ReservedNanoCpus = ReservedNanoCpus,
        ReservedMemoryBytes = ReservedMemoryBytes,
        SizeBytes = SizeBytes,
    };

    private NodeReplicas With(ImmutableSortedDictionary<string, Replica> all, Replica replica, int times)
    {
        var counted = replica.IsLive() ? times : 0;
        return new()
        {
            All = all,
            Preparing = Preparing,
            Live = Live + counted,
            ReservedNanoCpus = ReservedNanoCpus + counted * (replica.Spec.Reservations?.NanoCpus ?? 0),
            ReservedMemoryBytes = ReservedMemoryBytes + counted * (replica.Spec.Reservations?.MemoryBytes ?? 0),
            SizeBytes = SizeBytes + (counted * Sizes.Of(replica.Spec, replica.SizeBytes)),
        };
    }
}
