using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Judges the steps that put the files of a volume into the trash.</summary>
public static class RemovalChecks
{
    /// <summary>Returns null if the removal needs no consent. Whoever has given a volume backups or a standby needs its
    /// data.</summary>
    public static ChangeFinding? Find(ClusterState state, Volume volume, VolumeCopy copy)
    {
        var isSaved = state.Cluster?.VolumeSchedules.Any(schedule => schedule.Volume == volume.Name) == true;
        if (!TakesData(state, volume, copy) || !(isSaved || HasStandby(state, copy)))
            return null;
        var finding = new ChangeFinding(
            FindingKind.ProtectedVolume, volume.Name,
            $"volume {volume.Name} is protected by {(isSaved ? "backups" : "a standby")}",
            "after its removal, the trash has its files for only a day");
        return (finding with { Stack = volume.Stack }).Identify(volume.Name);
    }

    /// <summary>Finds the moves that replace files which a user or a restore has given up. They may be newer than the
    /// ones that arrive.</summary>
    internal static IEnumerable<ChangeFinding> OfMoves(ClusterState state, Change change) =>
        from move in change.Operations.Select(operation => operation.ReleaseVolume).OfType<ReleaseVolume>()
        let volume = state.Volumes.GetValueOrDefault(move.Name)
        let old = volume?.On(move.MovedTo)
        where old is { LeftBehind: true, PromotedSnapshot: "" } && !IsRestOfMove(volume, old, move.NodeId)
        let node = FindingText.HostnameOf(state, old)
        let finding = new ChangeFinding(
            FindingKind.OtherData, move.Name,
            $"{node} still has former files of volume {move.Name}, which may be newer, and the move puts them into the "
            + "trash",
            $"to continue with them, run `orc volume keep {move.Name} --node {node}`")
        select (finding with { Stack = volume.Stack }).Identify($"former files on {move.MovedTo}");

    // Only the move of a path leaves its old files in their place.
    private static bool IsRestOfMove(Volume volume, VolumeCopy old, string fromId) => DataPaths.IsPath(volume.Name)
        && (old.Identity is null || volume.On(fromId)?.Identity is not { } present
            || DataIdentities.Compare(old.Identity, present) == DataOrder.Older);

    // The record of a standby outlives the last service that wants it for a moment.
    private static bool HasStandby(ClusterState state, VolumeCopy copy) => copy.Standby is not null
        && copy.Users.Any(user => state.Services.GetValueOrDefault(user.ServiceId)?.Spec.HasStandby() == true);

    // The files of a path and of a node that is away stay where they are, and old files have a successor.
    private static bool TakesData(ClusterState state, Volume volume, VolumeCopy copy) =>
        !DataPaths.IsPath(volume.Name) && copy is { LeftBehind: false, Superseded: false, CopiedTo: "" }
        && state.Nodes.GetValueOrDefault(copy.NodeId)?.Status == NodeStatus.NodeReady;
}
