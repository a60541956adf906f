using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Reads and keeps what a service remembers about the updates of its image.</summary>
public static class UpdateRecords
{
    public const long SnapshotKeptMs = 7 * StandbySpecs.DayMs;

    private const int RejectedMost = 100;

    /// <summary>Returns whether the rollout under way leads to the digest of an update.</summary>
    public static bool IsUpdating(Service service) =>
        service.UpdateRecord?.Updates is [.., var last] && last.Digest == service.Spec.Container.ImageDigest
        && service.IsUnderWay() && !service.IsRollback()
        && service.LastWorking()?.Spec.Container.ImageDigest != last.Digest;

    public static RejectedImage? FindRejected(Service service, string digest) =>
        service.UpdateRecord?.Rejected.FirstOrDefault(rejected => rejected.Digest == digest);

    /// <summary>Returns the service whose digest a spec gets in place of one that the stack has rejected, or null. A
    /// server that runs the digest already keeps it, because it may have converted its data.</summary>
    public static Service? FindSubstitute(ClusterState state, string stack, ServiceSpec spec, string digest)
    {
        var all = ServicesOf(state, stack).OrderBy(other => other.Name != spec.Name).ToList();
        var alike = all.FindAll(other => other.Spec.Container.Image == spec.Container.Image);
        if (spec.Container.Image.Contains('@'))
            return null;
        if (!alike.Exists(other => FindRejected(other, digest) is not null))
            return FindEarlier(all.Find(own => own.Name == spec.Name), spec.Container.Image, digest);
        return alike[0].Name == spec.Name && alike[0].Spec.Container.ImageDigest == digest && !spec.IsJob() ? null
            : alike.Find(other => other.Spec.Container.ImageDigest != digest);
    }

    /// <summary>Returns the services that an apply of this stack replaces.</summary>
    public static IEnumerable<Service> ServicesOf(ClusterState state, string stack)
    {
        var name = PresentName(state, stack);
        return state.Services.Values.Where(other => other.Stack == name && other is { Removing: false, Run: null });
    }

    /// <summary>Returns when the cluster first saw the digest under the service's tag, or null.</summary>
    public static long? FindFirstSightMs(Service service, string digest) =>
        service.UpdateRecord is { } record && record.Image == service.Spec.Container.Image
            ? record.Seen.FirstOrDefault(seen => seen.Digest == digest)?.FirstMs : null;

    /// <summary>Returns the updates whose snapshots are still kept, the oldest first.</summary>
    public static IEnumerable<PastUpdate> Recent(Service service, long nowMs) =>
        service.UpdateRecord?.Updates.Where(update => nowMs - update.AtMs < SnapshotKeptMs) ?? [];

    /// <summary>Returns the running service whose digest an apply must keep for this spec, or null.</summary>
    public static Service? FindHolder(ClusterState state, StackSpec stack, ServiceSpec spec) =>
        UpdateSpecs.FindOwner(stack, spec) is { } owner
        && state.Services.GetValueOrDefault(ServiceIds.Of(PresentName(state, stack.Name), owner.Name))
            is { Removing: false } running
        && running.Spec.Container is { ImageDigest.Length: > 0 } container && container.Image == spec.Container.Image
        && !container.Image.Contains('@') && !IsMade(state, container) ? running : null;

    /// <summary>Returns whether the image comes from a node. The cluster's registry has priority for its names.
    /// </summary>
    public static bool IsMade(ClusterState state, ContainerSpec container) =>
        MadeImages.Has(state, container.ImageDigest)
        && RegistryNames.Find(state, container.Image) is not { Digest.Length: > 0 };

    /// <summary>Replaces digests that updates or their rollbacks have left since the spec was resolved. An earlier
    /// apply may return to any digest but a rejected one.</summary>
    /// <param name="find">Finds a service by its id.</param>
    public static StackSpec Refresh(StackSpec stack, Func<string, Service?> find, bool reverts)
    {
        var next = stack;
        foreach (var (index, spec) in stack.Services.Index())
            if (UpdateSpecs.FindOwner(stack, spec) is { } owner
                && find(ServiceIds.Of(stack.Name, owner.Name)) is { Removing: false, UpdateRecord: not null } running
                && Refresh(spec, running, reverts) is { } fresh)
                (next = ReferenceEquals(next, stack) ? stack.Clone() : next).Services[index] = fresh;
        return next;
    }

    /// <summary>Records that a service has been rolled back. Callers must pass a copy of it.</summary>
    /// <param name="left">The spec before the rollback.</param>
    internal static void NoteReturn(Service service, ServiceSpec left, bool hasFailed)
    {
        var (from, to) = (left.Container, service.Spec.Container);
        if ((left.AutoUpdate is null && service.UpdateRecord is null) || from.ImageDigest == to.ImageDigest)
            return;
        var record = service.UpdateRecord ??= new UpdateRecord();
        Accept(record, to.ImageDigest);
        if (from.Image != to.Image || from.ImageDigest.Length == 0)
            return;
        Accept(record, from.ImageDigest);
        record.Rejected.Add(new RejectedImage { Digest = from.ImageDigest, HasFailed = hasFailed });
        if (record.Rejected.Count > RejectedMost)
            record.Rejected.RemoveAt(0);
    }

    /// <param name="before">The services of a stack before it has returned to an earlier apply.</param>
    internal static void NoteRevert(Draft draft, IEnumerable<Service> before)
    {
        foreach (var old in before.Where(old => old.Run is null && draft.Level >= FormatLevel.Fourth))
            if (draft.Service(old.Id) is { } now && now.SpecRevision != old.SpecRevision)
            {
                var next = now.Clone();
                NoteReturn(next, old.Spec, hasFailed: false);
                draft.Put(next);
            }
    }

    /// <summary>Gives a renamed service the record of its predecessor, so that no failed digest is tried again.
    /// </summary>
    internal static void Inherit(Draft draft, StackSpec stack, string formerName)
    {
        var leaving = draft.Services.Where(old => old.Stack == formerName && old.Removing);
        foreach (var spec in stack.Services.Where(spec => spec.AutoUpdate is not null))
            if (draft.Level >= FormatLevel.Fifth
                && draft.Service(ServiceIds.Of(stack.Name, spec.Name)) is { UpdateRecord: null } next
                && leaving.OrderBy(old => old.Name != spec.Name).ThenBy(old => old.Name, StringComparer.Ordinal)
                    .FirstOrDefault(old => old.UpdateRecord?.Image == spec.Container.Image) is { } predecessor)
                draft.Put(new Service(next) { UpdateRecord = predecessor.UpdateRecord.Clone() });
    }

    internal static void Accept(UpdateRecord record, string digest)
    {
        if (record.Rejected.FirstOrDefault(rejected => rejected.Digest == digest) is { } known)
            record.Rejected.Remove(known);
    }

    internal static void Shift(UpdateRecord? record, Func<long, long> move)
    {
        if (record is null)
            return;
        record.BehindSinceMs = move(record.BehindSinceMs);
        foreach (var seen in record.Seen)
            seen.FirstMs = move(seen.FirstMs);
        foreach (var update in record.Updates)
            update.AtMs = move(update.AtMs);
    }

    // A renamed stack has its former name until its next apply.
    private static string PresentName(ClusterState state, string stack) => state.Stacks.ContainsKey(stack) ? stack
        : state.Stacks.Values.FirstOrDefault(former => former.RenamedTo == stack)?.Name ?? stack;

    // A service that returns from another tag gets the digest with which it has last run this one.
    private static Service? FindEarlier(Service? own, string image, string digest)
    {
        if (own is null || FindRejected(own, digest) is null || own.Spec.Container.ImageDigest == digest)
            return null;
        return own.History.Select(version => new Service { Id = own.Id, Spec = version.Spec }).LastOrDefault(
            old => old.Spec.Container.Image == image && FindRejected(own, old.Spec.Container.ImageDigest) is null);
    }

    private static ServiceSpec? Refresh(ServiceSpec spec, Service running, bool reverts)
    {
        var (digest, present) = (spec.Container.ImageDigest, running.Spec.Container);
        var (updates, isRejected) = (running.UpdateRecord.Updates, FindRejected(running, digest) is not null);
        if (digest == present.ImageDigest)
            return null;
        if (spec.Container.Image != present.Image)
            return reverts && isRejected && updates.LastOrDefault(update => update.Digest == digest) is { } failed
                ? spec.WithDigest(failed.EarlierDigest, spec.ImagePlatforms) : null;
        return isRejected || (!reverts && updates.Any(update => update.EarlierDigest == digest))
            ? spec.WithDigest(present.ImageDigest, running.Spec.ImagePlatforms) : null;
    }
}
