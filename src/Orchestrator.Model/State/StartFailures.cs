namespace Orchestrator.Model.State;

/// <summary>A node on which replicas failed to start lately is chosen last, because its disk may be full, or it may not
/// reach the registry. If only one service fails there, its image may be bad, so the node comes last only for this
/// service. The node's record has the last failure of each service.</summary>
internal static class StartFailures
{
    /// <summary>The time for which a failure lowers the rank of a node.</summary>
    public const long CountsMs = 300_000;

    // The number of failures that a node's record keeps. This is more than enough to see that several services fail.
    private const int RecordsMax = 8;
    private const int ServicesToBlameNode = 2;

    /// <summary>Returns whether replicas of this service failed to start on the node lately, so that all other nodes
    /// come before it.</summary>
    public static bool ComesLast(Node node, string serviceId, long nowMs) => node.StartFailures.Count > 0 && Reason(node, serviceId, nowMs) is not null;

    /// <summary>Returns the failure that lowers the node's rank for this service, or null if there is none.</summary>
    public static string? Reason(Node node, string serviceId, long nowMs)
    {
        var recent = node.StartFailures.Where(f => nowMs - f.AtMs < CountsMs).ToList();
        var own = recent.Find(f => f.ServiceId == KeyOf(serviceId));
        // The other services may belong to other stacks.
        return own?.Message
            ?? (recent.Count >= ServicesToBlameNode ? PrivateText.Hide(recent.MaxBy(f => f.AtMs)!.Message) : null);
    }

    /// <summary>Updates the node's record of failed starts after an operation changed a replica.</summary>
    /// <param name="draft">The state with the operation applied.</param>
    /// <param name="before">The replica before the operation.</param>
    public static void Follow(Draft draft, Replica? before)
    {
        if (before is null || !before.IsLive() || draft.Replica(before.Id) is not { } now || draft.Node(now.NodeId) is not { } node)
            return;
        var known = node.StartFailures.FirstOrDefault(f => f.ServiceId == KeyOf(now.ServiceId));
        if (CouldNotStart(now))
            Record(draft, node, new() { ServiceId = KeyOf(now.ServiceId), AtMs = draft.NowMs, Message = now.Observed.Message });
        else if (known is not null && now.State() == ReplicaState.Running)
            Record(draft, node, null, known);
    }

    /// <summary>
    /// Forgets on which nodes replicas of the service failed to start. Its new version may have another image, which
    /// may start there.
    /// </summary>
    public static void Forget(Draft draft, string serviceId)
    {
        foreach (var node in draft.Nodes.Where(n => n.StartFailures.Any(f => f.ServiceId == serviceId)).ToList())
        {
            var next = node.Clone();
            next.StartFailures.Remove(next.StartFailures.First(f => f.ServiceId == serviceId));
            draft.Put(next);
        }
    }

    private static bool CouldNotStart(Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && replica.State() is ReplicaState.Rejected or ReplicaState.Failed && replica.Observed.StartedMs == 0;

    private static void Record(Draft draft, Node node, FailedStart? failure, FailedStart? mended = null)
    {
        var next = node.Clone();
        var kept = next.StartFailures.Where(f => draft.NowMs - f.AtMs < CountsMs && f.ServiceId != (failure ?? mended)!.ServiceId).TakeLast(RecordsMax - 1).ToList();
        next.StartFailures.Clear();
        next.StartFailures.Add(kept);
        if (failure is not null)
            next.StartFailures.Add(failure);
        draft.Put(next);
    }

    // Returns the service under which a failure is recorded. All runs of a job ("shop/backup@17") have the same image,
    // so their failures are recorded under the job.
    private static string KeyOf(string serviceId) => serviceId.IndexOf('@', StringComparison.Ordinal) is > 0 and var at ? serviceId[..at] : serviceId;
}
