using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Gives the volumes of a lost node to the new node of the same machine. No files are copied.</summary>
public static class InheritedVolumes
{
    // A machine can join anew before the leader has noticed the silence of its old node.
    private const long NoticeMs = 60_000;

    /// <summary>Returns the operations for the volumes that a node reports and that a lost node had before.</summary>
    public static IEnumerable<InheritVolume> Find(ClusterState state, Node node, MachineReport report) =>
        from held in report.Volumes
        let volume = state.Volumes.GetValueOrDefault(held.Name)
        where volume is not null && MayInherit(volume, node.Id)
        let lost = volume.Copies.FirstOrDefault(copy => WasLostBefore(state, copy, node)
            && IsSameMachine(state, copy, node, held, report) && DataRules.Matches(copy.Identity, copy.Arrival, held))
        where lost is not null
        select new InheritVolume { Name = held.Name, FromNodeId = lost.NodeId, NodeId = node.Id };

    /// <summary>Returns whether the node has no copy of the volume that belongs to a slot or is outdated.</summary>
    public static bool MayInherit(Volume volume, string nodeId) =>
        volume.On(nodeId) is null or { Users.Count: 0, LeftBehind: false, Held: "" };

    internal static Refusal? Apply(Draft draft, InheritVolume inherit)
    {
        if (draft.Level < FormatLevel.Third)
            return Refuse.Conflict(LevelErrors.TooEarly("a volume of a machine that has joined anew"));
        if (draft.Volume(inherit.Name) is not { } known || draft.Node(inherit.NodeId) is null
            || known.On(inherit.FromNodeId) is not { LeftBehind: false, Held: "" } || !MayInherit(known, inherit.NodeId)
            || inherit.FromNodeId == inherit.NodeId || draft.Node(inherit.FromNodeId)?.Status == NodeStatus.NodeReady)
            return Refuse.Conflict($"volume {inherit.Name}: its nodes have changed meanwhile; try again");
        var volume = draft.Edit(inherit.Name);
        var lost = volume.On(inherit.FromNodeId)!;
        volume.Copies.Remove(lost);
        var heir = volume.On(inherit.NodeId)
            ?? volume.Add(new() { NodeId = inherit.NodeId, CreatedMs = lost.CreatedMs, Arrival = lost.Arrival });
        (heir.Filled, heir.Kind) = (true, lost.Kind);
        heir.Users.AddRange(lost.Users);
        if (draft.Level < FormatLevel.Fourth)
            return null;
        // The epoch goes on, so that the files are compared with the standby's copy before a replica gets them.
        (heir.Standby, heir.RestoreId) = (lost.Standby, lost.RestoreId);
        if (heir.Identity is null)
            heir.Identity = lost.Identity;
        else
            IdentityChanges.Continue(draft, heir, heir.Identity, lost.Identity);
        return null;
    }

    // A clone of a machine also has its volumes. They are outdated if the original has worked on after the clone
    // joined.
    private static bool WasLostBefore(ClusterState state, VolumeCopy copy, Node heir) =>
        copy is { LeftBehind: false, Held: "" } && copy.NodeId != heir.Id
        && (state.Nodes.GetValueOrDefault(copy.NodeId) is not { } node ? copy.SilentSinceMs <= heir.JoinedMs + NoticeMs
            : node.Status == NodeStatus.NodeDown && node.AwaySinceMs() <= heir.JoinedMs + NoticeMs);

    private static bool IsSameMachine(
        ClusterState state, VolumeCopy copy, Node heir, StoredVolume held, MachineReport report)
    {
        var hasSameName = (state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode) == heir.Hostname;
        // Agents of earlier releases did not record their ids, so the hostname and the age of the files must do.
        return report.FormerIds.Contains(copy.NodeId) ? hasSameName || copy.RemovedNode.Length > 0
            : hasSameName && held.Arrival == copy.Arrival && held.CreatedMs < heir.JoinedMs;
    }
}
