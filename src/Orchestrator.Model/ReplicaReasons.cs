namespace Orchestrator.Model;

/// <summary>Methods that read why a replica waits, moves or stops.</summary>
public static class ReplicaReasons
{
    /// <summary>A state that the first release has stored has only the message of an <see cref="Explanation"/>,
    /// and no reason. These beginnings of messages show the reason.</summary>
    private static readonly (string Beginning, ReplicaReason Reason)[] s_messages =
    [
        ("no node: ", ReplicaReason.NoNode),
        ("no node fits: ", ReplicaReason.NoNode),
        ("no address: ", ReplicaReason.NoAddress),
        ("waits for room on ", ReplicaReason.RoomIsMade),
        ("waits for ", ReplicaReason.Dependency),
        ("restarts after ", ReplicaReason.BackOff),
        ("starts when the old replica has stopped", ReplicaReason.OldReplica),
        ("not restarted: ", ReplicaReason.NotRestarted),
        ("moves to ", ReplicaReason.Moves),
        ("waits to move: ", ReplicaReason.WaitsToMove),
        ("stays until another can take its place: ", ReplicaReason.KeptAvailable),
        ("stopped for ", ReplicaReason.Preempted),
        ("stopped: the drain of ", ReplicaReason.DrainEnded),
        ("stopped: it had to leave its node, and there was no other place", ReplicaReason.NoOtherPlace),
        ("stopped: it had to leave its node, and what was to follow it failed", ReplicaReason.SuccessorFailed),
    ];

    /// <summary>The replica's reason. Stored replicas can have only a message, so a reason that is not set is
    /// found by the message. Other code must not interpret messages.</summary>
    public static ReplicaReason WhyWaiting(this Replica replica) =>
        replica.Reason != ReplicaReason.None ? replica.Reason : OfMessage(replica.Message);

    /// <summary>Returns whether the replica waits because no node can take it.</summary>
    public static bool HasNoPlace(this Replica replica) =>
        !replica.IsPlaced()
        && replica.WhyWaiting() is ReplicaReason.NoNode or ReplicaReason.NoAddress or ReplicaReason.NoPlatform;

    /// <summary>Returns whether the cluster stopped the replica although no replacement was running.</summary>
    public static bool WasStopped(this Replica replica) => replica.WhyWaiting()
        is ReplicaReason.Preempted or ReplicaReason.DrainEnded
        or ReplicaReason.NoOtherPlace or ReplicaReason.SuccessorFailed;

    internal static ReplicaReason OfMessage(string message)
    {
        if (message.Length == 0)
            return ReplicaReason.None;
        foreach (var (beginning, reason) in s_messages)
            if (message.StartsWith(beginning, StringComparison.Ordinal))
                return reason;
        return ReplicaReason.Other;
    }
}
