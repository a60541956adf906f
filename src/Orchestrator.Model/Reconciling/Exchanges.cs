using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Reconciling;

internal enum ExchangeStep
{
    /// <summary>Wait until a node has pulled the image of the new replica.</summary>
    Pull,

    /// <summary>The node has the image, so the old replica may stop.</summary>
    Stop,

    /// <summary>No node has room for the new replica, even without the old one.</summary>
    NoPlace,
}

/// <summary>Replaces a replica when the old one must stop before the new one starts. The new one is created without a
/// node. Then a node pulls its image, and only after that the old replica stops.</summary>
internal sealed class Exchanges(Round round)
{
    private readonly PullPlaces _places = new(round.State);

    /// <summary>Ids of the new replicas for which this reconciliation found no node.</summary>
    public HashSet<string> HaveNoPlace { get; } = new(StringComparer.Ordinal);

    /// <summary>Decides the next step for a new replica that has no node yet.</summary>
    /// <param name="wanted">The new replica.</param>
    /// <param name="old">The replica that is replaced and still runs, or null if none runs. Then the new replica may
    /// get a node at once.</param>
    public ExchangeStep Next(Wanted wanted, Replica? old)
    {
        var known = wanted.Replica.Preparation;
        if (known is { Done: false } && round.State.Nodes.GetValueOrDefault(known.NodeId) is { } puller
            && Takes(puller))
        {
            _places.Keep(wanted, old, puller);
            return ExchangeStep.Pull;
        }
        var (node, reason) = _places.Choose(wanted, old);
        if (node is null)
        {
            HaveNoPlace.Add(wanted.Replica.Id);
            Set(wanted, new(), reason);
            return ExchangeStep.NoPlace;
        }
        var next = new Preparation { NodeId = node.Id, Done = (known is { Done: true } && known.NodeId == node.Id) || HasImage(node, wanted.Replica.Spec.Container) };
        if (old is not null || !next.Done)
            Set(wanted, next, next.Done ? Explanation.OldReplicaStops : Explanation.PullsImage(node));
        else
        {
            _places.Release(wanted, node);
            if (wanted.IsNew)
                wanted.Replica.Preparation = next;
        }
        return next.Done ? ExchangeStep.Stop : ExchangeStep.Pull;
    }

    /// <inheritdoc cref="PullPlaces.TakeRoomBeside"/>
    public bool TakeRoomBeside(Wanted wanted, Replica old) => _places.TakeRoomBeside(wanted, old);

    /// <summary>Reserves the successor's room while the old replica stops, so that no other replica takes it.</summary>
    public void Keep(Wanted wanted, Replica going)
    {
        if (round.State.Nodes.GetValueOrDefault(wanted.Replica.Preparation.NodeId) is { } node)
            _places.Keep(wanted, going, node);
    }

    private void Set(Wanted wanted, Preparation next, Explanation why)
    {
        var replica = wanted.Replica;
        if (wanted.IsNew)
            replica.Preparation = next;
        else if (replica.Preparation.NodeId != next.NodeId || replica.Preparation.Done != next.Done)
            round.Do(new() { PrepareReplica = new() { ReplicaId = replica.Id, Preparation = next } });
        round.Hold(wanted, why);
    }

    /// <summary>Returns whether the node has the image, because another replica runs it there.</summary>
    private bool HasImage(Node node, ContainerSpec container) =>
        container.ImageDigest.Length > 0 && round.State.ReplicasOn(node.Id).All.Values
            .Any(r => r.IsLive() && r.State() >= ReplicaState.Ready && Proves(r.Spec.Container, container));

    // The node also checks whether the user and the paths allow the level.
    private static bool Proves(ContainerSpec? running, ContainerSpec next) => running?.ImageDigest == next.ImageDigest
        && (next.Isolation == Isolation.None
            || (running.Isolation == next.Isolation && running.User == next.User
                && running.GroupAdd.Equals(next.GroupAdd) && running.HostPaths().SequenceEqual(next.HostPaths())));

    private static bool Takes(Node node) => node.Answers() && !node.IsDraining();
}
