using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Records what nodes have found at the paths of bind mounts.</summary>
internal static class PathFindings
{
    /// <summary>Records the files that nodes had before a stack came, so that its replicas go there.</summary>
    public static void Put(Draft draft, PutStack put)
    {
        foreach (var found in put.FoundPaths.Where(_ => draft.Level >= FormatLevel.Fourth))
        {
            if (!DataPaths.IsPath(found.Path) || !Enum.IsDefined(found.Kind) || draft.Node(found.NodeId) is null
                || draft.Volume(found.Path)?.On(found.NodeId) is not null)
                continue;
            var copy = draft.Edit(found.Path, put.Spec.Name).MakeOn(found.NodeId, draft.NowMs);
            (copy.Filled, copy.Kind) = (true, found.Kind);
        }
    }

    /// <summary>Records the files that an ended replica has changed. It happens in the same change as the end, because
    /// the successor is placed right after that.</summary>
    public static void Observed(Draft draft, Replica replica)
    {
        foreach (var path in replica.Observed.ChangedFiles.Where(_ => draft.Level >= FormatLevel.Fourth))
            PathChanges.SetKind(
                draft, new SetPathKind { Name = path, NodeId = replica.NodeId, Kind = PathKind.PathChangedFile });
        // Only the log of release 0.7.0 has such reports, and it must replay with the same result.
        foreach (var path in replica.Observed.UnchangedPaths.Where(_ => !replica.IsLive()))
            if (draft.Level >= FormatLevel.Seventh && draft.Volume(path)?.On(replica.NodeId) is { Arrival: "" }
                && !draft.ReplicasOn(replica.NodeId).All.Values.Any(other => other.IsLive() && Writes(other, path)))
                draft.Edit(path).On(replica.NodeId)!.IsUnchanged = true;
    }

    private static bool Writes(Replica replica, string path) =>
        DataPaths.Written(replica.Stack, replica.Spec, replica.Slot).Any(own => DataPaths.Overlap(own, path));
}
