using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Records which nodes have which volumes. Most records follow from changes of replicas, and the rest from
/// commands of users. A slot is the numbered place of a replica in its service, such as db.1.</summary>
internal static class VolumeChanges
{
    /// <summary>Records that the node has the volumes of a replica that was just placed there. Later replicas of the
    /// same slot, such as db.1, must be placed where this data is.</summary>
    public static void Placed(Draft draft, Replica replica)
    {
        var knowsSlots = draft.Level >= FormatLevel.Second;
        foreach (var volume in NamesOf(draft, replica).Select(name => draft.Edit(name, replica.Stack)))
        {
            var isGlobal = knowsSlots && IsOfNode(replica, volume.Name);
            var nodeId = replica.NodeOf(volume.Name);
            volume.Take(nodeId, replica.ServiceId, replica.Slot, replica.Id, draft.NowMs, isGlobal);
            if (!knowsSlots)
                volume.On(replica.NodeId)!.UserOf(replica.ServiceId, replica.Slot)!.OfSlot = false;
            if (draft.Level >= FormatLevel.Fifth && IsNamedAfter(volume, replica))
                volume.Stack = replica.Stack;
            if (draft.Level >= FormatLevel.Eighth)
                NoteDevice(volume, replica);
            IdentityChanges.Use(draft, volume.Name, nodeId);
            UseRecords.Note(draft, replica, volume.Name);
            SupersededCopies.Note(draft, replica, volume.Name);
        }
    }

    /// <summary>Records the block devices of the present replicas, because earlier format levels had no such records.
    /// </summary>
    public static void RecordDevices(Draft draft)
    {
        var placed = draft.Services.SelectMany(service => draft.ReplicasOf(service.Id).Slots.Values)
            .Select(slot => slot.All.LastOrDefault(each => each.RunningMs > 0 && draft.Node(each.NodeId) is not null));
        foreach (var replica in placed.OfType<Replica>().ToList())
            foreach (var name in VolumeNames.Devices(replica.Stack, replica.Spec, replica.Slot))
            {
                var volume = draft.Edit(name, replica.Stack);
                volume.Take(replica.NodeId, replica.ServiceId, replica.Slot, replica.Id, draft.NowMs);
                (volume.On(replica.NodeId)!.Kind, volume.On(replica.NodeId)!.Filled) = (PathKind.PathDevice, true);
            }
    }

    // A global service has a volume for each node, unless all of them share it.
    private static bool IsOfNode(Replica replica, string volume) =>
        replica.Spec.Mode == ServiceMode.Global && replica.SharedVolumes.All(client => client.Volume != volume);

    private static void NoteDevice(Volume volume, Replica replica)
    {
        var copy = volume.On(replica.NodeOf(volume.Name))!;
        if (VolumeNames.Devices(replica.Stack, replica.Spec, replica.Slot).Contains(volume.Name))
            copy.Kind = PathKind.PathDevice;
        else if (copy.Kind == PathKind.PathDevice)
            copy.Kind = PathKind.PathLocal;
    }

    // A restore or a reader from another stack may have made the record before the stack that declares the volume.
    private static bool IsNamedAfter(Volume volume, Replica replica) =>
        volume.KnownAs.Length == 0 && !PreviewNames.IsPreview(replica.Stack)
        && volume.Name.StartsWith($"{replica.Stack}_", StringComparison.Ordinal)
        && !volume.Name.StartsWith($"{volume.Stack}_", StringComparison.Ordinal)
        && replica.Spec.Container.Mounts.Any(mount =>
            !mount.External && VolumeNames.OfSlot(replica.Stack, replica.Spec, mount, replica.Slot) == volume.Name);

    /// <summary>Marks the volumes whose data belongs to a slot, such as db.1, and not to a node. Records of the first
    /// release have no such mark, so the cluster adds it when it reaches the second format level.</summary>
    public static void NoteSlots(Draft draft)
    {
        bool IsOfSlot(VolumeUser user) => draft.Service(user.ServiceId) is { Spec.Mode: not ServiceMode.Global };
        foreach (var name in draft.Volumes.Where(v =>
            v.Copies.Any(c => c.Users.Any(IsOfSlot))).Select(v => v.Name).ToList())
            foreach (var user in draft.Edit(name).Copies.SelectMany(c => c.Users).Where(IsOfSlot))
                user.OfSlot = true;
    }

    /// <summary>Records that a volume has data as soon as the container of a replica starts. A volume whose container
    /// never started is empty, so a later replica may run on another node.</summary>
    public static void Observed(Draft draft, Replica replica)
    {
        if (replica.State() < ReplicaState.Starting)
            return;
        foreach (var name in NamesOf(draft, replica))
            if (draft.Volume(name)?.On(replica.NodeOf(name)) is { } copy
                && copy.UserOf(replica.ServiceId, replica.Slot) is { } user)
            {
                if (!replica.IsLive())
                    UseRecords.Note(draft, replica, name);
                SupersededCopies.Note(draft, replica, name);
                if (copy.IsMissing && replica.State() == ReplicaState.Running && draft.Level >= FormatLevel.Fifth)
                    draft.Edit(name).On(copy.NodeId)!.IsMissing = false;
                if (!copy.Filled)
                    Observed(draft, replica, name);
                if (user.OfSlot && replica.Observed.StartedMs > 0 && IsOfNode(replica, name))
                    draft.Edit(name).On(replica.NodeId)!.UserOf(replica.ServiceId, replica.Slot)!.OfSlot = false;
            }
    }

    private static void Observed(Draft draft, Replica replica, string name)
    {
        if (replica.Observed.StartedMs > 0 || replica.State() is not (ReplicaState.Rejected or ReplicaState.Shutdown or ReplicaState.Orphaned))
            draft.Edit(name).On(replica.NodeOf(name))!.Filled = true;
        // The node may have made the directory, and the removal of a preview finds it only by its record.
        else if (replica.State() == ReplicaState.Orphaned || PreviewNames.IsPreview(replica.Stack))
            draft.Edit(name).On(replica.NodeOf(name))!.Doubtful = true;
        else if (!MayHoldData(draft, replica, name) && !IsHeldByAnother(draft, replica, name))
        {
            var volume = draft.Edit(name);
            volume.Leave(volume.On(replica.NodeOf(name))!, replica.ServiceId, replica.Slot);
        }
    }

    /// <summary>Removes a run from the recorded users of its volumes. If it was the only user of a volume, it stays
    /// recorded, so that people can see whose data the volume has.</summary>
    public static void ForgetRun(Draft draft, string id)
    {
        bool IsLeft(VolumeCopy copy) => copy.IsOf(id) && copy.Users.Any(u => u.ServiceId != id);
        foreach (var name in draft.Volumes.Where(v => v.Copies.Any(IsLeft)).Select(v => v.Name).ToList())
            foreach (var copy in draft.Edit(name).Copies.Where(IsLeft))
                foreach (var user in copy.Users.Where(u => u.ServiceId == id).ToList())
                    copy.Users.Remove(user);
    }

    public static Refusal? Hold(Draft draft, HoldVolume hold)
    {
        if (hold.IsShared)
            return SharedHolds.Hold(draft, hold);
        if (draft.Volume(hold.Name)?.On(hold.NodeId) is not { } copy)
            return Unknown(draft, hold.Name, hold.NodeId);
        if (copy.Held.Length > 0)
            return Refuse.Conflict($"volume {hold.Name}: it {copy.Held} already; wait until that is done");
        // The replicas that use the volume must stop, and users agree to that by the option --stop. Ignore replicas
        // that are stopping already, because the move waits for their end anyway.
        var users = UsersOn(draft, hold.Name, hold.NodeId).Where(r => r.Desired == DesiredState.DesiredRunning).ToList();
        if (users.Count > 0 && !hold.Stop)
            return Refuse.Conflict(
                $"volume {hold.Name}: {Text(users)} use{(users.Count == 1 ? "s" : "")} it; add --stop to stop these "
                + "replicas while the command runs");
        draft.Edit(hold.Name).On(hold.NodeId)!.Held = hold.Reason;
        // A sidecar can follow its volume only if the service that it joins follows, too.
        foreach (var user in SidecarLinks.WithOwners(users, draft.ReplicasOn(hold.NodeId).All.Values))
            draft.Stop(user);
        return null;
    }

    /// <summary>Releases a volume after a move or a backup. Until then replicas could not use it. If the volume is gone
    /// or was not reserved, there is nothing to do.</summary>
    public static Refusal? Release(Draft draft, ReleaseVolume release)
    {
        if (SharedHolds.TryRelease(draft, release.Name))
            return null;
        if (draft.Volume(release.Name)?.On(release.NodeId) is not { Held.Length: > 0 })
            return release.MovedTo.Length == 0 ? null : Refuse.Conflict($"volume {release.Name}: it is not being moved any more");
        var volume = draft.Edit(release.Name);
        var copy = volume.On(release.NodeId)!;
        copy.Held = "";
        if (release.MovedTo.Length == 0)
            return null;
        if (draft.Node(release.MovedTo) is null)
            return Refuse.NotFound($"volume {release.Name}: there is no node {release.MovedTo}");
        if (volume.On(release.MovedTo) is { LeftBehind: false })
            return Refuse.Conflict($"volume {release.Name}: node {draft.Node(release.MovedTo)!.Hostname} has one of its own by now");
        if (volume.On(release.MovedTo) is { } leftBehind)
            volume.Copies.Remove(leftBehind);
        volume.Add(new VolumeCopy { NodeId = release.MovedTo, CreatedMs = copy.CreatedMs, Filled = true, Arrival = release.Arrival, Users = { copy.Users } });
        // No report tells the kind of a device, and a node calls a file unchanged until a container writes to it.
        if (draft.Level >= FormatLevel.Eighth && (copy.Kind == PathKind.PathDevice || volume.IsSingleFile(copy)))
            volume.On(release.MovedTo)!.Kind = copy.Kind;
        IdentityChanges.Continue(draft, volume.On(release.MovedTo)!, copy.Identity);
        EndBackOffs(draft, copy);
        RenewDeadlines(draft, copy);
        copy.LeaveBehind();
        if (DataPaths.IsPath(release.Name))
            PathChanges.MoveNested(draft, release);
        return null;
    }

    public static Refusal? NoteFailure(Draft draft, NoteMoveFailure note)
    {
        if (draft.Level < FormatLevel.Eighth)
            return Refuse.Conflict(LevelErrors.TooEarly("the failure of a move"));
        if (draft.Volume(note.Name)?.On(note.NodeId) is not null)
            draft.Edit(note.Name).On(note.NodeId)!.MoveFailure = note.Failure;
        return null;
    }

    public static Refusal? Put(Draft draft, PutVolume put)
    {
        if (put.Name.Length == 0 || draft.Node(put.NodeId) is null)
            return Refuse.NotFound($"volume '{put.Name}': there is no node '{put.NodeId}', or the name is empty");
        if (UsersOn(draft, put.Name, put.NodeId).ToList() is { Count: > 0 } users)
            return Refuse.Conflict($"volume {put.Name}: {Text(users)} use{(users.Count == 1 ? "s" : "")} it by now");
        var copy = draft.Edit(put.Name).MakeOn(put.NodeId, draft.NowMs);
        IdentityChanges.Continue(draft, copy, copy.LeftBehind ? null : copy.Identity);
        (copy.Filled, copy.Arrival, copy.Held, copy.LeftBehind) = (true, put.Arrival, "", false);
        (copy.Superseded, copy.IsUnchanged) = (false, false);
        EndBackOffs(draft, copy);
        if (draft.Level >= FormatLevel.Fifth)
            (copy.RestoredRevision, copy.CopiedTo) = (draft.Revision, "");
        return null;
    }

    public static Refusal? Forget(Draft draft, ForgetVolume forget)
    {
        if (draft.Volume(forget.Name)?.On(forget.NodeId) is not { } copy)
            return Unknown(draft, forget.Name, forget.NodeId);
        if (forget.RemovedNode.Length > 0)
        {
            var kept = draft.Edit(forget.Name).On(forget.NodeId)!;
            (kept.RemovedNode, kept.Held) = (forget.RemovedNode, "");
            if (draft.Level >= FormatLevel.Third)
                kept.SilentSinceMs = draft.Node(forget.NodeId)?.StatusSinceMs ?? 0;
            return null;
        }
        if (UsersOn(draft, forget.Name, forget.NodeId).ToList() is { Count: > 0 } users)
            return Refuse.Conflict($"volume {forget.Name}: {Text(users)} use{(users.Count == 1 ? "s" : "")} it");
        if (!forget.Force && copy.Users.Select(u => draft.Service(u.ServiceId)).FirstOrDefault(s => s is { Removing: false }) is { } service)
            return Refuse.Conflict($"volume {forget.Name}: service {service.Id} comes back to it; remove the service first, or --force lets it begin with an empty volume");
        EndBackOffs(draft, copy);
        var volume = draft.Edit(forget.Name);
        // The slots of a copy in doubt continue with its rival. They would otherwise begin with an empty volume.
        if (volume.RivalsOf(copy).FirstOrDefault() is { } rival)
            IdentityChanges.Supersede(draft, volume, volume.On(forget.NodeId)!, rival);
        if (forget.LeavesFiles)
            volume.On(forget.NodeId)!.LeaveBehind();
        else
            volume.Copies.Remove(volume.On(forget.NodeId));
        return null;
    }

    /// <summary>Returns the reason why the node cannot be removed: it has data that exists nowhere else. The volumes of
    /// global services are ignored, because each node has its own.</summary>
    public static string? WhyNodeMustStay(Draft draft, Node node)
    {
        var needed = draft.Volumes.Where(v => !v.IsUnnamed()
                && v.On(node.Id) is { LeftBehind: false, RemovedNode: "" } copy && copy.IsOnlyHere()
                && !copy.IsSpare() && !copy.IsOfNodeAlone(draft.Service))
            .Select(v => v.Name).ToList();
        return needed.Count == 0 ? null
            : $"node {node.Hostname}: volume {string.Join(", ", needed)} is on it; move it to another node with `orc "
                + "volume move`. If the machine is broken, use --force; services with this volume then wait for a "
                + "backup";
    }

    /// <summary>Removes the records of the volumes on a removed node. A record in which <c>RemovedNode</c> is set
    /// stays, because the machine may come back with the data.</summary>
    public static void NodeRemoved(Draft draft, string nodeId)
    {
        foreach (var name in draft.Volumes.Where(v => v.On(nodeId) is { RemovedNode: "" }).Select(v => v.Name).ToList())
        {
            var volume = draft.Edit(name);
            volume.Copies.Remove(volume.On(nodeId));
        }
    }

    /// <summary>Removes the mark of a removed node from its copies of volumes, because the node has come back with
    /// their data.</summary>
    public static void NodeReturned(Draft draft, string nodeId)
    {
        foreach (var name in draft.Volumes.Where(v => v.On(nodeId) is { RemovedNode.Length: > 0 }).Select(v => v.Name).ToList())
            draft.Edit(name).On(nodeId)!.RemovedNode = "";
    }

    /// <summary>Other data or another disk may be the cure, so its crashed replicas try again at once.</summary>
    private static void EndBackOffs(Draft draft, VolumeCopy copy)
    {
        var waiting = copy.Users.SelectMany(user => draft.ReplicasOf(user.ServiceId).Slot(user.Slot).All)
            .Where(replica => replica.IsLive() && replica.FailuresInRow > 1 && replica.NotBeforeMs > draft.NowMs)
            .Where(replica => replica.Spec.Restart is null or { DelayMs: 0 });
        foreach (var replica in draft.Level >= FormatLevel.Fifth ? waiting.ToList() : [])
        {
            var next = replica.Copy();
            next.NotBeforeMs = draft.NowMs;
            draft.Put(next);
        }
    }

    /// <summary>A copy takes as long as its data needs, so the time limit of a rollout begins anew after it.</summary>
    private static void RenewDeadlines(Draft draft, VolumeCopy copy)
    {
        var waiting = copy.Users.SelectMany(user => draft.ReplicasOf(user.ServiceId).Slot(user.Slot).All)
            .Where(replica => replica.IsLive() && replica.Reason == ReplicaReason.DataMoves);
        foreach (var next in waiting.Select(replica => replica.Copy()).ToList())
        {
            next.BegunMs = draft.NowMs;
            draft.Put(next);
        }
    }

    private static IEnumerable<Replica> UsersOn(Draft draft, string name, string nodeId) =>
        VolumeNames.Users(draft, nodeId, name);

    /// <summary>Returns whether the volume may have data although no replica has reported its start there: an earlier
    /// replica was lost before it could report. Servers of the first release do not know this rule.</summary>
    private static bool MayHoldData(Draft draft, Replica ended, string volume) =>
        draft.Level >= FormatLevel.Second && draft.Volume(volume)?.On(ended.NodeOf(volume))?.Doubtful == true;

    private static bool IsHeldByAnother(Draft draft, Replica ended, string volume) =>
        draft.ReplicasOf(ended.ServiceId).Slot(ended.Slot).All
            .Any(r => r.Id != ended.Id && r.IsLive() && r.NodeOf(volume) == ended.NodeOf(volume));

    // Servers of earlier releases keep no records of bind mounts.
    private static IEnumerable<string> NamesOf(Draft draft, Replica replica) =>
        AllNamesOf(draft, replica).Where(name => draft.Level >= FormatLevel.Third || !DataPaths.IsPath(name));

    private static IReadOnlyList<string> AllNamesOf(Draft draft, Replica replica) =>
        replica.Spec.Container is not { } container || container.Mounts.Count + container.UnnamedVolumes.Count == 0 ? []
        : VolumeNames.Pinning(
            replica.Stack,
            draft.Service(replica.ServiceId) is { } service ? PlacementRules.For(service, replica) : replica.Spec,
            replica.Slot, draft.Level);

    private static string Text(List<Replica> users) => string.Join(", ", users.Select(r => FormattableString.Invariant($"{r.Stack}/{r.Service}.{r.Slot}")));

    private static Refusal Unknown(Draft draft, string name, string nodeId) => draft.Volume(name) is null
        ? Refuse.NotFound($"volume {name}: the cluster has none of this name; `orc volume ls` lists them")
        : Refuse.NotFound($"volume {name}: it is not on node {draft.Node(nodeId)?.Hostname ?? nodeId}");
}
