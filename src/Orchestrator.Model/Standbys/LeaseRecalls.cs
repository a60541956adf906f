using Orchestrator.Model.Fencing;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Standbys;

/// <summary>Keeps track of the nodes that may extend an owner's lease, and ends that when the owner is silent.
/// </summary>
public static class LeaseRecalls
{
    /// <summary>Returns whether the standby could extend the lease, but the state does not allow it yet.</summary>
    public static bool IsUnlisted(StandbyGroup group) =>
        LeaseExtensions.IsPossible(group.Owner, group.Standby) && !MayExtend(group);

    public static bool MayExtend(StandbyGroup group) =>
        group.Copies.All(copy => copy.Standby?.Extenders.Contains(group.Record.NodeId) == true);

    /// <summary>A replica whose service a restored cluster does not know is no user, but its lease is extended, too.
    /// </summary>
    public static bool MayKeepUnclaimed(StandbyGroup group) => group.Owner is { } owner
        && owner.Unclaimed.Any(held => held.Spec.HasStandby()) && group.Record.Extenders.Count > 0
        && !LeaseExtensions.IsRecalled(group.Record, owner);

    /// <summary>Returns whether a silent owner may still serve a shared volume. No replica shows that, because the
    /// clients run on other nodes.</summary>
    public static bool MayServe(StandbyGroup group, StandbyFacts facts) =>
        group is { IsServed: true, Owner: { Status: not NodeStatus.NodeReady } owner }
        && (facts.SilenceOf(owner.Id).Ms < StableIdentity.GoneAfterMs(SharedVolumeSpecs.ServerSpec)
            || (group.Record.Extenders.Count > 0 && !LeaseExtensions.IsRecalled(group.Record, owner)));

    /// <summary>Returns why no recall can prove that the owner has stopped writing, or null if one can. Since the
    /// backup, the owner may have got a standby that the restored state does not even know as a node.</summary>
    public static string? FindUnknownLease(StandbyGroup group) =>
        group.Owner is { Status: not NodeStatus.NodeReady } owner && !HasReturned(group)
            ? $"{owner.Hostname} has not returned to the restored cluster, and a later standby may keep it writing; "
                + $"start it, or switch it off and run `orc node rm --force {owner.Hostname}`"
            : null;

    /// <summary>Drops former standbys from the list, once the owner has shown that it knows the present one. They stay
    /// until that one has a copy, because only they could show that the owner has returned with an older disk.
    /// </summary>
    public static ChangeStandby? Trim(StandbyGroup group, StandbyFacts facts)
    {
        if (group.Standby is { } standby && facts.CopyOn(standby.Id, group) is null)
            return null;
        var hasFormer = group.Copies.SelectMany(copy => copy.Standby.Extenders).Any(id => id != group.Record.NodeId);
        return hasFormer && group.Volumes.Zip(group.Copies).All(each =>
            facts.On(group.OwnerId, each.First.Name)?.AssignedRevision == each.Second.Standby.AssignedRevision)
            ? new ChangeStandby { TrimsExtenders = true } : null;
    }

    /// <summary>Returns the recalls that a node must obey. They last until the owner is back.</summary>
    public static IEnumerable<LeaseRecall> For(StandbyGroup group, string nodeId) =>
        from each in @group.Volumes.Zip(@group.Copies)
        where @group.Owner is { Status: not NodeStatus.NodeReady }
            && PossibleExtenders(@group, each.Second).Contains(nodeId)
        select new LeaseRecall
        {
            Volume = each.First.Name, NodeRevision = @group.Owner!.Revision,
            WaitMs = @group.Specs.Select(StableIdentity.GoneAfterMs).DefaultIfEmpty().Max(),
        };

    /// <summary>Records that all extenders have obeyed, so that the owner's replicas can be given up.</summary>
    public static ChangeStandby? Complete(StandbyGroup group, StandbyFacts facts)
    {
        if (group.Owner is not { } owner || group.Copies.Select(copy => copy.Standby)
            .All(standby => standby.Extenders.Count == 0 || LeaseExtensions.IsRecalled(standby, owner)))
            return null;
        var answers = group.Copies.SelectMany(copy => PossibleExtenders(group, copy)).Distinct()
            .SelectMany(nodeId => For(group, nodeId), (nodeId, recall) => AnswerOf(facts, nodeId, recall))
            .ToList();
        if (answers.Contains(null))
            return null;
        var silence = group.Record.Silence.Clone();
        (silence.IsRecalled, silence.ExtendedMs) = (true, Math.Max(silence.ExtendedMs, answers.Max() ?? 0));
        return new ChangeStandby { Silence = silence };
    }

    // The owner may have got another standby after the backup from which the cluster was restored.
    private static IEnumerable<string> PossibleExtenders(StandbyGroup group, VolumeCopy copy)
    {
        if (copy.Standby is not { Extenders: [_, ..] listed })
            return [];
        return HasReturned(group) ? listed : listed.Union(
            from node in @group.State.Nodes.Values
            where node.Status == NodeStatus.NodeReady
            select node.Id);
    }

    private static bool HasReturned(StandbyGroup group) =>
        group.Owner?.RestoreId == (group.State.Cluster?.RestoreId ?? "");

    // Returns the time of the node's last extension, or null if it has not answered.
    private static long? AnswerOf(StandbyFacts facts, string nodeId, LeaseRecall recall) =>
        facts.Reports.GetValueOrDefault(nodeId)?.Recalled.FirstOrDefault(answer =>
            (answer.Volume, answer.NodeRevision) == (recall.Volume, recall.NodeRevision)
            && answer.WaitMs >= recall.WaitMs)?.ExtendedMs;
}
