using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Changes the records of volumes that are the paths of bind mounts.</summary>
internal static class PathChanges
{
    /// <summary>Records the paths of the existing replicas, because earlier format levels had no such
    /// records.</summary>
    public static void RecordAll(Draft draft)
    {
        foreach (var service in draft.Services.Where(s => !s.Removing))
            foreach (var slot in draft.ReplicasOf(service.Id).Slots.Values)
            {
                var placed = slot.All.Where(r => draft.Node(r.NodeId) is not null).ToList();
                if ((placed.FindLast(r => r.IsLive()) ?? placed.FindLast(HasRun)) is { } last)
                    Record(draft, last, isFilled: placed.Exists(r => r.NodeId == last.NodeId && HasRun(r)));
            }
    }

    /// <summary>Returns the running replicas that write to a path. Those with a bound volume may be older than its
    /// record, which then begins with their node's report.</summary>
    public static IEnumerable<Replica> FindWriters(NodeReplicas onNode, string path) => onNode.All.Values.Where(r =>
        r.State() == ReplicaState.Running && r.Desired == DesiredState.DesiredRunning
        && DataPaths.Written(r.Stack, r.Spec, r.Slot).Contains(path));

    public static Refusal? SetKind(Draft draft, SetPathKind set)
    {
        if (draft.Level < FormatLevel.Third)
            return Refuse.Conflict(LevelErrors.TooEarly("the kind of a path"));
        if (draft.Level >= FormatLevel.Sixth && draft.Volume(set.Name)?.On(set.NodeId) is null)
            foreach (var writer in FindWriters(draft.ReplicasOn(set.NodeId), set.Name).ToList())
                Record(draft, writer, set.Name, isFilled: true);
        if (draft.Volume(set.Name)?.On(set.NodeId)?.WouldChange(set.Kind) == true && (DataPaths.IsPath(set.Name)
            || (draft.Level >= FormatLevel.Eighth && draft.Volume(set.Name)!.IsUnnamed())))
            draft.Edit(set.Name).On(set.NodeId)!.Kind = set.Kind;
        return null;
    }

    /// <summary>Moves the records of the paths below a directory that was moved, because their files went with
    /// it.</summary>
    public static void MoveNested(Draft draft, ReleaseVolume moved)
    {
        var nested = draft.Volumes.Where(v => v.Name != moved.Name && DataPaths.IsWithin(v.Name, moved.Name)
            && v.On(moved.NodeId) is { LeftBehind: false });
        foreach (var volume in nested.Select(v => v.Name).ToList().Select(name => draft.Edit(name)))
        {
            var (from, to) = (volume.On(moved.NodeId)!, volume.MakeOn(moved.MovedTo, draft.NowMs));
            (to.Filled, to.LeftBehind, to.Arrival, to.Kind) = (from.Filled, false, "", from.Kind);
            to.Users.AddRange(from.Users);
            IdentityChanges.Continue(draft, to, from.Identity);
            from.LeaveBehind();
        }
    }

    private static bool HasRun(Replica replica) =>
        replica.Observed.StartedMs > 0 || replica.State() is ReplicaState.Starting or ReplicaState.Running;

    private static void Record(Draft draft, Replica replica, bool isFilled)
    {
        foreach (var path in DataPaths.WrittenBinds(replica.Stack, replica.Spec, replica.Slot))
            Record(draft, replica, path, isFilled);
    }

    private static void Record(Draft draft, Replica replica, string path, bool isFilled)
    {
        var volume = draft.Edit(path, replica.Stack);
        var isGlobal = replica.Spec.Mode == ServiceMode.Global;
        volume.Take(replica.NodeId, replica.ServiceId, replica.Slot, replica.Id, draft.NowMs, isGlobal);
        volume.On(replica.NodeId)!.Filled |= isFilled;
    }
}
