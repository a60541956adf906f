using System.Globalization;

namespace Orchestrator.Model;

/// <summary>Explains why a replica waits, moves or stops. Programs decide by the reason, and users read the message.
/// Each method creates the explanation for one reason.</summary>
internal sealed record Explanation
{
    private Explanation(ReplicaReason reason, string message) => (Reason, Message) = (reason, message);

    /// <summary>The explanation of a replica that neither waits nor moves nor stops.</summary>
    public static Explanation None { get; } = new(ReplicaReason.None, "");

    public static Explanation OldReplicaStops { get; } =
        new(ReplicaReason.OldReplica, "starts when the old replica has stopped");

    public static Explanation OtherReplicasFirst { get; } = new Explanation(
        ReplicaReason.OldReplica, "replaces the old replica when the other replicas of the service run well");

    public static Explanation NoOtherPlace { get; } =
        new(ReplicaReason.NoOtherPlace, "stopped: it had to leave its node, and there was no other place");

    public static Explanation SuccessorFailed { get; } =
        new(ReplicaReason.SuccessorFailed, "stopped: it had to leave its node, and what was to follow it failed");

    public static Explanation Sleeps { get; } =
        new Explanation(ReplicaReason.Sleeps, "it was idle; the next request wakes it");

    public ReplicaReason Reason { get; }

    public string Message { get; }

    /// <summary>Returns the explanation that the replica has now.</summary>
    public static Explanation Of(Replica replica) => new(replica.WhyWaiting(), replica.Message);

    public static Explanation NoNode(string refusals) => new(ReplicaReason.NoNode, $"no node: {refusals}");

    public static Explanation NoneFits(string refusals) => new Explanation(
        ReplicaReason.NoNode, $"no node fits: {refusals}");

    public static Explanation NoPlatform(string refusals) => new Explanation(
        ReplicaReason.NoPlatform, $"no node fits: {refusals}");

    public static Explanation NoAddress(string networks) => new(ReplicaReason.NoAddress, $"no address: {networks}");

    public static Explanation RoomIsMade(Node node) =>
        new(ReplicaReason.RoomIsMade, $"waits for room on {node.Hostname}, where replicas with a lower priority stop");

    /// <param name="missing">A node that has not connected since the cluster was restored from a backup.</param>
    public static Explanation MayRunOn(Node missing) => new(
        ReplicaReason.Other, $"may still run on {missing.Hostname}, which has not returned since the restore");

    /// <param name="service">The name of the other service.</param>
    /// <param name="what">The state that it must reach, such as service_healthy.</param>
    public static Explanation Dependency(string service, string what) =>
        new(ReplicaReason.Dependency, $"waits for {service}: {what}");

    public static Explanation PreviewData(string wait) => new Explanation(ReplicaReason.PreviewData, wait);

    public static Explanation PreviewBlocked(string cause) => new Explanation(ReplicaReason.PreviewBlocked, cause);

    /// <param name="delayMs">The time until the next attempt.</param>
    /// <param name="end">A description of how the last attempt ended.</param>
    public static Explanation BackOff(long delayMs, string end) =>
        new(ReplicaReason.BackOff, $"restarts after {Amount.Seconds(delayMs)}: {end}");

    public static Explanation NotRestarted(string rule) => new(ReplicaReason.NotRestarted, $"not restarted: {rule}");

    public static Explanation PullsImage(Node node) =>
        new(ReplicaReason.Image, $"{node.Hostname} pulls its image; the old replica stays until then");

    public static Explanation Moves(Node target) => new(ReplicaReason.Moves, $"moves to {target.Hostname}");

    public static Explanation WaitsForStandby(Node standby) => new(
        ReplicaReason.WaitsToMove, $"waits to move: {standby.Hostname} must be ready for its volumes (orc volume ls)");

    public static Explanation DataMoves(string volumes, Node from) =>
        new Explanation(ReplicaReason.DataMoves, $"waits for the move of {volumes} from {from.Hostname}");

    public static Explanation DataIsHeld(string volume, string hold) =>
        new Explanation(ReplicaReason.DataMoves, $"waits, because volume {volume} {hold}");

    public static Explanation DataStays(string reason) => new Explanation(ReplicaReason.DataStays, reason);

    public static Explanation WaitsToMove(Service service, int atOnce) =>
        new(ReplicaReason.WaitsToMove, Text(
            $"waits to move: at most {atOnce} of the replicas of {service.Name} at a time"));

    /// <param name="budget">The rule that keeps the replica running, such as "x-orc-min-available keeps 2 of 3
    /// running".</param>
    public static Explanation KeptAvailable(string budget) =>
        new(ReplicaReason.KeptAvailable, $"stays until another can take its place: {budget}");

    public static Explanation DrainEnded(Node node) =>
        new(ReplicaReason.DrainEnded, $"stopped: the drain of {node.Hostname} has reached its time limit");

    /// <param name="service">The service that needs the CPU or memory of the replica.</param>
    /// <param name="slot">The slot of that service.</param>
    /// <param name="lower">The priority of the replica that stops.</param>
    public static Explanation Preempted(Service service, int slot, int lower) => new(
        ReplicaReason.Preempted,
        Text($"stopped for {service.Id}.{slot}, whose priority {service.Spec.Priority} is above {lower}"));

    /// <summary>Returns the same reason with more text for users.</summary>
    public Explanation With(string more) => more.Length == 0 ? this : new(Reason, Message + more);

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
