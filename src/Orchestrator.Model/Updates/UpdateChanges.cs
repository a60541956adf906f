using Orchestrator.Model.Images;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Updates;

/// <summary>The operations that record the digests of a tag, and that give a service a new one.</summary>
internal static class UpdateChanges
{
    private const int SeenMost = 10, UpdatesMost = 7;

    public static Refusal? Note(Draft draft, NoteImage note)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("x-orc-update"));
        if (draft.Service(note.ServiceId) is not { Spec.AutoUpdate: not null } service
            || service.Spec.Container.Image != note.Image)
            return Refuse.Conflict($"service {note.ServiceId}: it no longer follows {note.Image}");
        var next = service.Clone();
        var record = next.UpdateRecord ??= new UpdateRecord();
        if (record.Image != note.Image)
            Restart(record, note.Image, "");
        if (record.Newest != note.Digest)
            See(next, note.Digest, draft.NowMs);
        draft.Put(next);
        return null;
    }

    public static Refusal? Update(Draft draft, UpdateImage update)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("orc image update"));
        if (draft.Service(update.ServiceId) is not { Removing: false, Run: null } service
            || draft.Stack(service.Stack) is not { } stack)
            return Refuse.NotFound($"service {update.ServiceId}: there is no such service");
        var all = draft.Services.Where(other => other.Stack == stack.Name).ToList();
        if (stack.Revision != update.StackRevision || service.SpecRevision != update.SpecRevision
            || (update.IsAutomatic && !UpdatePlan.Allows(all, service, update.Digest))
            || (update.IsAutomatic && UpdatePlan.FindCommit(draft.Sources.Values, service) is not null))
            return Refuse.Conflict($"service {service.Id}: its stack has changed meanwhile; try again");
        StackHistories.NoteRunning(draft, stack.Name);
        var applied = stack.Spec.Clone();
        foreach (var part in draft.Level >= FormatLevel.Fifth ? update.Together.Prepend(update) : [update])
            if (UpdateService(draft, applied, all, part) is { } refusal)
                return refusal;
        if (draft.Level >= FormatLevel.Fifth && !update.IsAutomatic)
            AcceptEverywhere(draft, all, update.Digest);
        var next = new Stack(stack)
        {
            Spec = applied, UpdatedMs = draft.NowMs, Series = null,
            RevisionBeforeUpdates = stack.RevisionBeforeUpdates > 0 ? stack.RevisionBeforeUpdates : stack.Revision,
        };
        draft.Put(next);
        var recorded = draft.Level >= FormatLevel.Fifth ? AsItRuns(draft, next, all) : next;
        StackHistories.Add(draft, stack, recorded, new PutStack { AppliedBy = update.AppliedBy });
        return null;
    }

    // The stack's spec still has what was undone or removed, and a rollback to this update must not bring that back.
    private static Stack AsItRuns(Draft draft, Stack stack, List<Service> before)
    {
        if (draft.Histories.GetValueOrDefault(stack.Name)?.Applies is not [.., var last])
            return stack;
        var spec = last.Spec.Clone();
        foreach (var (index, listed) in last.Spec.Services.Index())
            if (before.Find(each => each.Name == listed.Name) is { } old
                && draft.Service(old.Id) is { } now && now.SpecRevision != old.SpecRevision)
                spec.Services[index] = listed.WithDigest(now.Spec.Container.ImageDigest, now.Spec.ImagePlatforms);
        return new Stack(stack) { Spec = spec };
    }

    private static Refusal? UpdateService(Draft draft, StackSpec applied, List<Service> all, UpdateImage update)
    {
        if (all.Find(each => each.Id == update.ServiceId) is not { Removing: false } service
            || service.SpecRevision != update.SpecRevision)
            return Refuse.Conflict($"service {update.ServiceId}: it has changed meanwhile; try again");
        foreach (var member in UpdatePlan.StepsOf(all, service).Append(service))
            if (Replace(draft, applied, member, update) is { } refusal)
                return refusal;
        Remember(draft, service, update);
        return null;
    }

    // The stack skips a digest that any of its services has rejected, so a retry clears the digest in each service.
    private static void AcceptEverywhere(Draft draft, List<Service> all, string digest)
    {
        foreach (var service in all.Where(each => UpdateRecords.FindRejected(each, digest) is not null))
        {
            var next = draft.Service(service.Id)!.Clone();
            UpdateRecords.Accept(next.UpdateRecord, digest);
            draft.Put(next);
        }
    }

    private static void See(Service service, string digest, long nowMs)
    {
        var record = service.UpdateRecord;
        var earlierMs = UpdateRecords.FindFirstSightMs(service, record.Newest);
        record.Newest = digest;
        if (digest == service.Spec.Container.ImageDigest)
        {
            record.BehindSinceMs = 0;
            return;
        }
        if (record.BehindSinceMs == 0 || nowMs - earlierMs >= service.Spec.AutoUpdate.AgeMs())
            record.BehindSinceMs = nowMs;
        if (UpdateRecords.FindFirstSightMs(service, digest) is null)
            record.Seen.Add(new SeenImage { Digest = digest, FirstMs = nowMs });
        if (record.Seen.Count > SeenMost)
            record.Seen.RemoveAt(0);
    }

    private static void Restart(UpdateRecord record, string image, string newest)
    {
        (record.Image, record.Newest, record.BehindSinceMs) = (image, newest, 0);
        record.Seen.Clear();
    }

    // The spec comes from the service and not from the stack, so that scaling and rollbacks stay.
    private static Refusal? Replace(Draft draft, StackSpec applied, Service member, UpdateImage update)
    {
        var spec = member.Spec.WithDigest(update.Digest, update.Platforms);
        foreach (var (index, listed) in applied.Services.Index().Where(each => each.Item.Name == member.Name).ToList())
        {
            applied.Services[index] = listed.WithDigest(update.Digest, update.Platforms);
            applied.Services[index].Container.Image = spec.Container.Image;
            // A rollback switches off a step that has failed.
            spec.Replicas = member.Id == update.ServiceId ? spec.Replicas : listed.Replicas;
        }
        if (ServiceChanges.Put(draft, member.Stack, spec) is { } refusal)
            return refusal;
        var next = draft.Service(member.Id)!.Clone();
        next.Rollout?.Confined = update.Confined || member.Rollout?.Confined == true;
        draft.Put(next);
        return null;
    }

    private static void Remember(Draft draft, Service before, UpdateImage update)
    {
        var next = draft.Service(before.Id)!.Clone();
        var record = next.UpdateRecord ??= new UpdateRecord();
        Restart(record, before.Spec.Container.Image, update.Digest);
        UpdateRecords.Accept(record, update.Digest);
        record.Updates.Add(new PastUpdate
        {
            Digest = update.Digest, EarlierDigest = before.Spec.Container.ImageDigest, AtMs = draft.NowMs,
            Snapshots = { update.Snapshots }, IsSaved = update.IsSaved,
        });
        if (record.Updates.Count > UpdatesMost)
            record.Updates.RemoveAt(0);
        draft.Put(next);
    }
}
