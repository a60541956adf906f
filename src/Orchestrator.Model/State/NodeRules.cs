using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

/// <summary>Decides what the state of a node means for the replicas on it.</summary>
internal static class NodeRules
{
    /// <summary>Returns whether the replica must be replaced now, because its node is down or was removed. Some
    /// replicas may still run on a node that is down (<see cref="IsHeld"/>). They are not replaced yet,
    /// because they could then run twice.</summary>
    public static bool IsLost(Replica replica, Node? node) =>
        replica.IsPlaced() && (node is null || (node.Status == NodeStatus.NodeDown && !IsHeld(replica, node)));

    /// <summary>Returns whether the replica's node is down, but the replica is not replaced yet because it may still
    /// run.</summary>
    public static bool IsHeld(Replica replica, Node node) =>
        node.Status == NodeStatus.NodeDown && (replica.Spec.IsFenced() || node.CutOff || WaitsForNode(replica));

    /// <summary>Returns whether the replica is the only attempt of a job, which nothing could replace.</summary>
    public static bool WaitsForNode(Replica replica) =>
        replica is { OneAttempt: true, Desired: DesiredState.DesiredRunning };

    /// <summary>Returns whether the replica must leave its node, because the node is drained or the service's
    /// constraints do not allow it.</summary>
    public static bool MustMove(Replica replica, Node? node, Service service, Cluster? cluster) =>
        replica.IsPlaced() && node is not null && (node.IsDraining() || !Allows(service, node, cluster));

    /// <summary>Returns whether the service's constraints allow the node.</summary>
    public static bool Allows(Service service, Node node, Cluster? cluster) =>
        Meets(service.Spec.Constraints, node, cluster);

    /// <summary>Returns whether the constraints and the platform that a user wrote allow the node.</summary>
    public static bool Asks(ServiceSpec spec, Node node, Cluster? cluster) =>
        (spec.Platform.Length == 0 || Platform.Fits(spec.Platform, node.Description))
        && Meets(spec.Constraints, node, cluster);

    /// <summary>Returns whether a new replica may run on the node, if that is ready and has room.</summary>
    public static bool Suits(ServiceSpec spec, Node node, Cluster? cluster) =>
        Asks(spec, node, cluster) && SpecPlatforms.RunsImage(spec, node) && SpecPlatforms.RunsPartners(spec, node);

    public static bool Meets(IEnumerable<string> constraints, Node node, Cluster? cluster) =>
        constraints.All(text => Constraint.Parse(text)?.Allows(node, cluster) ?? false);
}
