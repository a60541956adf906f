using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Changes the record of a preview's data, and keeps its networks and replicas within its permits.</summary>
internal static class PreviewDataChanges
{
    /// <summary>Does what follows from an operation that was just applied.</summary>
    public static Refusal? Follow(ClusterState before, Draft draft, Operation operation)
    {
        if (operation.PutStack is { } put && PreviewNames.IsPreview(put.Spec.Name))
            Put(draft, put, before.Stacks.GetValueOrDefault(put.Spec.Name)?.PreviewData);
        var parent = operation.ChangeAccounts?.UpdatePolicy?.Stack
            ?? (draft.Level >= FormatLevel.Eighth ? operation.PutStack?.Spec.Name : null);
        if (parent is not null)
            foreach (var preview in draft.Stacks.Where(s => PreviewNames.ParentOf(s.Name) == parent).ToList())
            {
                Enforce(draft, preview);
                if (preview.PreviewData is { HasPortsClosed: true } known && operation.PutStack is null)
                    Save(draft, preview, WithPorts(draft, preview.Name, known), known);
            }
        DrillGates.Follow(draft, operation);
        if (parent is not null || operation is { StartRun: not null } or { CreateNetwork: not null }
            or { SteerRollout: not null } or { SetRollout.RollsBack: true })
            WayOut.FollowDrill(draft);
        return null;
    }

    /// <summary>Closes the previews that earlier releases have left open. No replica is replaced for that.</summary>
    public static void CloseAll(Draft draft)
    {
        foreach (var stack in draft.Stacks.Where(stack => PreviewNames.IsPreview(stack.Name)).ToList())
        {
            SetClosed(draft, stack, WayOut.IsClosed(draft, stack));
            var arePortsClosed = !Openings.OpensPorts(draft.Accounts, stack.Name);
            if (stack.PreviewData is { } known)
                Save(draft, stack, new PreviewData(known) { PortsClosed = arePortsClosed }, known);
        }
    }

    public static Refusal? Note(Draft draft, NotePreviewData note)
    {
        if (draft.Stack(note.Stack) is not { PreviewData: { } known } stack || known.MadeRevision != note.MadeRevision)
            return Refuse.NotFound($"preview {note.Stack}: it was removed or applied anew");
        var expected = note.Phase == PreviewDataPhase.Open ? PreviewDataPhase.Cleaning : PreviewDataPhase.Copying;
        if (known.Phase != expected)
            return Refuse.Conflict($"preview {note.Stack}: its data has reached another phase");
        if (note.Phase == PreviewDataPhase.Cleaning && PutVolumes(draft, stack, note.Arrivals) is { } refusal)
            return refusal;
        var next = new PreviewData(known) { Phase = note.Phase, Problem = note.Problem };
        foreach (var volume in next.Volumes)
            volume.RestoredBytes = note.Arrivals.FirstOrDefault(each => each.Name == volume.Name)?.RestoredBytes ?? 0;
        if (note.Phase == PreviewDataPhase.Cleaning && draft.Level >= FormatLevel.Fifth)
            next.Hostnames.Add(HostnameChanges.OfCopies(draft, stack));
        Save(draft, stack, next, known);
        return null;
    }

    private static void Put(Draft draft, PutStack put, PreviewData? known)
    {
        var next = Merge(known, put.PreviewData, draft.Revision);
        foreach (var (version, name) in (known?.SharedSecrets ?? []).Concat(put.PreviewData?.SharedSecrets ?? []))
            if (draft.Secrets.Find(version) is not null)
                next.SharedSecrets[version] = name;
        next.DataSecrets.Add([.. (put.PreviewData?.DataSecrets ?? []).Except(next.DataSecrets)]);
        if (draft.Level >= FormatLevel.Fifth)
        {
            next = WithPorts(draft, put.Spec.Name, next);
            RecordHosts(next, put, known);
        }
        Save(draft, draft.Stack(put.Spec.Name)!, next, known ?? next);
        Enforce(draft, draft.Stack(put.Spec.Name)!);
    }

    /// <param name="sent">It is null for a rollback. It may be older than the end of the copy.</param>
    private static PreviewData Merge(PreviewData? known, PreviewData? sent, ulong revision)
    {
        if (known is null || (sent is not null && known.AwaitsCopy() && !GoesOn(known, sent)))
            return new PreviewData
            {
                MadeRevision = revision, Volumes = { sent?.Clone().Volumes ?? [] }, Clean = sent?.Clean ?? "",
                Phase = sent?.Volumes.Count > 0 ? PreviewDataPhase.Copying : PreviewDataPhase.Open,
                Rehearsal = sent?.Rehearsal ?? RehearsalKind.None,
            };
        var kept = new PreviewData(known) { Clean = sent?.Volumes.Count > 0 ? sent.Clean : known.Clean };
        kept.SharedSecrets.Clear();
        return kept;
    }

    private static bool GoesOn(PreviewData known, PreviewData sent) =>
        known.Phase == PreviewDataPhase.Copying && known.Volumes.Equals(sent.Volumes);

    // An exported file and a rollback have only the preview's own hosts, so the earlier record still counts.
    private static void RecordHosts(PreviewData next, PutStack put, PreviewData? known)
    {
        next.ParentHosts.Clear();
        foreach (var host in put.Spec.Services.SelectMany(service => service.Http).Select(route => route.Host))
            if ((put.PreviewData?.ParentHosts.GetValueOrDefault(host) ?? known?.ParentHosts.GetValueOrDefault(host))
                is { } written)
                next.ParentHosts[host] = written;
    }

    private static PreviewData WithPorts(Draft draft, string preview, PreviewData data)
    {
        // Stored entries of earlier releases must replay as they were applied.
        var needsPermit = draft.Level >= FormatLevel.Eighth || data.Volumes.Count > 0
            || draft.Stack(preview)?.Preview?.Untrusted == true;
        return new PreviewData(data) { PortsClosed = needsPermit && !Openings.OpensPorts(draft.Accounts, preview) };
    }

    private static void Save(Draft draft, Stack stack, PreviewData next, PreviewData before)
    {
        if (next is { Phase: PreviewDataPhase.Cleaning, Clean: "" })
            next.Phase = PreviewDataPhase.Open;
        draft.Amend(new Stack(stack) { PreviewData = next });
        // Nodes get an endpoint anew only if its service or its replicas have changed.
        var opens = next.Phase == PreviewDataPhase.Open && before.Phase != PreviewDataPhase.Open;
        if (opens || next.PortsClosed != before.PortsClosed || !next.ParentHosts.Equals(before.ParentHosts))
            foreach (var service in draft.Services.Where(service => service.Stack == stack.Name).ToList())
                draft.Put(service.Clone());
    }

    private static Refusal? PutVolumes(Draft draft, Stack stack, IReadOnlyList<PreviewArrival> arrivals)
    {
        foreach (var name in stack.PreviewData.Volumes.Select(volume => volume.Name))
        {
            if (arrivals.FirstOrDefault(each => each.Name == name) is not { Arrival.Length: > 0 } arrived)
                return Refuse.Invalid($"volume {name} has no copy");
            if (draft.Volume(name) is not null)
                return Refuse.Conflict($"volume {name} exists already; remove it with `orc volume rm {name}`");
            draft.Edit(name, stack.Name);
            var put = new PutVolume { Name = name, NodeId = arrived.NodeId, Arrival = arrived.Arrival };
            if (VolumeChanges.Put(draft, put) is { } refusal)
                return refusal;
        }
        return null;
    }

    private static void SetClosed(Draft draft, Stack stack, bool isClosed)
    {
        foreach (var network in draft.Networks.Where(n => n.Stack == stack.Name && n.Closed != isClosed).ToList())
            draft.Put(new Network(network) { Closed = isClosed });
    }

    private static void Enforce(Draft draft, Stack stack)
    {
        if (stack.PreviewData is not { } data)
            return;
        SetClosed(draft, stack, draft.Level >= FormatLevel.Eighth ? WayOut.IsClosed(draft, stack)
            : stack.Preview?.Untrusted == true || stack.Spec.Preview is { HasOutside: true, Outside: false }
                || (data.Volumes.Count > 0 && !DataPermits.Allow(draft.Accounts, stack.Name, DataPermits.Outside)));
        var replicas = draft.Services.Where(s => s.Stack == stack.Name).SelectMany(s => draft.ReplicasOf(s.Id).All);
        foreach (var replica in replicas.Where(replica => replica.IsLive() && replica.IsPlaced()).ToList())
            if (PreviewGates.FindWithdrawal(draft.Accounts, stack, replica.Spec) is not null)
                draft.Stop(replica);
    }
}
