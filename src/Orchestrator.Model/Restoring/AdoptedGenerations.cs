using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Restoring;

/// <summary>Orders the copies that machines report to a restored cluster. The result does not depend on the order in
/// which they return.</summary>
internal static class AdoptedGenerations
{
    public static void Put(Draft draft, string nodeId, StoredVolume held)
    {
        if (IsNews(draft.Volume(held.Name)?.On(nodeId), held))
        {
            var volume = draft.Edit(held.Name);
            var copy = volume.MakeOn(nodeId, held.CreatedMs);
            (copy.Filled, copy.LeftBehind, copy.Arrival, copy.Identity) = (true, false, held.Arrival, held.Identity);
            copy.PromotedSnapshot = "";
            Order(draft, volume, held.Identity.Id);
        }
        if (VolumeNames.Users(draft, nodeId, held.Name).Any(user => user.State() == ReplicaState.Running
            && user.Desired == DesiredState.DesiredRunning))
            IdentityChanges.Use(draft, held.Name, nodeId);
        foreach (var user in VolumeNames.Users(draft, nodeId, held.Name).Where(MustBePlacedAnew).ToList())
            draft.Stop(user);
    }

    /// <summary>Returns whether a replica that a machine reports may go on with the files that it has there. It must
    /// not if another copy in use has the same data, because that one is newer, or their order is unknown.</summary>
    /// <remarks>The report does not tell which server of a shared volume the replica has mounted.</remarks>
    public static bool MayGoOn(Draft draft, Replica replica) =>
        !replica.Spec.HasSharedVolume() && HasRightFiles(draft, replica);

    private static bool HasRightFiles(Draft draft, Replica replica) => draft.Level < FormatLevel.Fourth
        || replica.Spec.Mode == ServiceMode.Global
        || (!MustBePlacedAnew(replica)
            && VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot, draft.Level)
                .Select(draft.Volume).OfType<Volume>()
                .All(volume => volume.On(replica.NodeId) is not { } copy || !volume.RivalsOf(copy).Any()));

    // Only a running replica shows that no standby has taken over. Any other one may have waited since before that.
    private static bool MustBePlacedAnew(Replica replica) =>
        replica.Spec.HasStandby() && replica.State() < ReplicaState.Running;

    // Older files than those of the record stay unrecorded. The node refuses them, or replaces them by an arrival.
    private static bool IsNews(VolumeCopy? known, StoredVolume held) => known?.Identity is null
        || DataIdentities.Compare(held.Identity, known.Identity) switch
        {
            DataOrder.Same => !known.Filled,
            DataOrder.Older => false,
            // Old files from before format level 4 have no lineage, so only another arrival shows new ones.
            _ => known.Identity.Generation > 0 || known.Arrival != held.Arrival,
        };

    private static void Order(Draft draft, Volume volume, string id)
    {
        var related = volume.Copies.Where(copy => copy.Identity?.Id == id).ToList();
        foreach (var copy in related.FindAll(copy => !copy.LeftBehind))
            if (related.Where(other => DataIdentities.Compare(other.Identity, copy.Identity) == DataOrder.Newer)
                .MaxBy(other => (!other.LeftBehind, other.Identity.Generation)) is { } newer)
                Retire(draft, volume, copy, newer);
        foreach (var copy in related.Where(copy => !copy.LeftBehind && volume.RivalsOf(copy).Any()))
            IdentityChanges.StopUsers(draft, volume.Name, copy.NodeId);
    }

    private static void Retire(Draft draft, Volume volume, VolumeCopy copy, VolumeCopy newer)
    {
        if (!newer.LeftBehind)
            IdentityChanges.Supersede(draft, volume, copy, newer);
        else if (copy.Users.Count == 0)
            copy.LeaveBehind();
    }
}
