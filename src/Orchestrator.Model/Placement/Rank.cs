using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Ranks a node for the next replica of a service. The lowest rank is the best.</summary>
/// <param name="Fails">True if replicas failed to start there lately. Such a node comes last, whatever its other values
/// are.</param>
/// <param name="OfService">The number of the service's replicas on the node, with those of its fellow
/// <see cref="Members"/>. It is compared before the resources. With binpack it is always 0.</param>
/// <param name="Node">Free resources and number of replicas. The emptiest node comes first, or with binpack the
/// fullest.</param>
/// <param name="Packs">True if the service uses binpack.</param>
/// <param name="Drawback">Only a shared GPU counts more than the spreading, because a size is a guess.</param>
internal readonly record struct Rank(bool Fails, int OfService, NodeRank Node, bool Packs, Drawback Drawback)
    : IComparable<Rank>
{
    public int CompareTo(Rank other)
    {
        if (Fails != other.Fails)
            return Fails.CompareTo(other.Fails);
        if (Drawback.SharedGpus != other.Drawback.SharedGpus)
            return Drawback.SharedGpus.CompareTo(other.Drawback.SharedGpus);
        if (OfService != other.OfService)
            return OfService.CompareTo(other.OfService);
        if (Drawback.MissingBytes != other.Drawback.MissingBytes)
            return Drawback.MissingBytes.CompareTo(other.Drawback.MissingBytes);
        if (Drawback.HasLittleDisk != other.Drawback.HasLittleDisk)
            return Drawback.HasLittleDisk ? 1 : -1;
        return Packs ? other.Node.CompareTo(Node) : Node.CompareTo(other.Node);
    }
}
