using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Judges the removal of a volume. Whoever has given it backups or a standby needs its data.</summary>
public static class RemovalChecks
{
    /// <summary>Returns null if the removal needs no consent.</summary>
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

    // The record of a standby outlives the last service that wants it for a moment.
    private static bool HasStandby(ClusterState state, VolumeCopy copy) => copy.Standby is not null
        && copy.Users.Any(user => state.Services.GetValueOrDefault(user.ServiceId)?.Spec.HasStandby() == true);

    // The files of a path and of a node that is away stay where they are, and old files have a successor.
    private static bool TakesData(ClusterState state, Volume volume, VolumeCopy copy) =>
        !DataPaths.IsPath(volume.Name) && copy is { LeftBehind: false, Superseded: false, CopiedTo: "" }
        && state.Nodes.GetValueOrDefault(copy.NodeId)?.Status == NodeStatus.NodeReady;
}
