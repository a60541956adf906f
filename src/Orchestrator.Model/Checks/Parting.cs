using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>A change that parts a service from data that was written for it.</summary>
/// <param name="Next">The mount that takes the place of the data, or null if there is none.</param>
internal sealed record Parting(string Service, WrittenData Data, MountedData? Next)
{
    /// <summary>The service that has written the data, if it has another name.</summary>
    public Service? Predecessor { get; init; }

    /// <summary>Returns whether the next volume has got the files, and nothing has written to the old one since.
    /// </summary>
    public bool IsContinued(ClusterState state) => Data.Copy.CopiedTo == Next?.Volume
        || (FindRestored(state) is { } restored && restored.RestoredRevision >= UseRecords.LastWritten(Data.Copy)
            && !VolumeNames.Users(state, Data.Copy.NodeId, Data.Volume.Name).Any());

    public VolumeCopy? FindRestored(ClusterState state) => state.Volumes.GetValueOrDefault(Next?.Volume ?? "")?.Copies
        .Where(copy => copy is { Arrival.Length: > 0, Users.Count: 0, LeftBehind: false })
        .MaxBy(copy => copy.RestoredRevision);

    public bool LosesBackups(ClusterState state) =>
        Next is not null && state.Cluster?.Backups?.Plan is not { Everything: true }
        && IsSaved(state, Data.Volume.Name) && !IsSaved(state, Next.Volume);

    private static bool IsSaved(ClusterState state, string volume) => (state.Cluster?.VolumeSchedules ?? [])
        .Any(each => each.Volume == volume || (DataPaths.IsPath(volume) && DataPaths.IsWithin(volume, each.Volume)));
}
