using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Previews;

/// <summary>The part of each change that concerns previews. The rules are checked here, so no way to change a stack can
/// avoid them.</summary>
internal static class PreviewChanges
{
    private const int ImagesMost = 500, EndedMost = 1000;

    /// <summary>Refuses an operation that would let a preview break its rules.</summary>
    public static Refusal? Check(Draft draft, Operation operation) => operation switch
    {
        { PutStack: { Spec: { } spec } put } when PreviewNames.IsPreview(spec.Name) => Check(draft, put),
        { StartRun: { Spec: { } spec } run } when PreviewNames.IsPreview(run.Stack) => Check(draft, run.Stack, spec),
        { PutVolumeSchedule: { Record.Plan: not null } schedule }
            when PreviewNames.IsPreview(draft.Volume(schedule.Volume)?.Stack ?? "") =>
            Refuse.Invalid($"volume {schedule.Volume}: it ends with its preview, so it can have no scheduled backups; "
                + "`orc volume snapshot` makes a single one"),
        _ => null,
    };

    /// <summary>Returns the record of a stack after an apply, or null if it is no preview.</summary>
    public static Preview? RecordAfter(Draft draft, Stack? known, PutStack put)
    {
        if (PreviewNames.ParentOf(put.Spec.Name) is not { } parent)
            return null;
        var record = known?.Preview;
        // The images of a rehearsal are those that its parent has, or is about to get.
        var images = put.Spec.Services.Select(service => service.Container.ImageDigest)
            .Where(digest => digest.Length > 0 && !IsRehearsal(put));
        // The end deletes data, so only --preview-for brings it closer.
        var keptMs = draft.Level >= FormatLevel.Fifth && put.Preview is not { LivesMs: > 0 } ? record?.EndsMs ?? 0 : 0;
        return new Preview
        {
            Parent = parent,
            Name = record?.Name ?? (put.Preview?.Name is [_, ..] name ? name : PreviewNames.LabelOf(put.Spec.Name)),
            EndsMs = Math.Max(keptMs, draft.NowMs + PreviewLimits.LifeOf(put.Spec.Preview, put.Preview)),
            Untrusted = record?.Untrusted == true || put.Preview?.Untrusted == true || put.Origin?.Pull?.IsFork == true,
            Pull = record is null ? put.Origin?.Pull : record.Pull,
            Images = { (record?.Images ?? []).Union(images).TakeLast(ImagesMost) },
        };
    }

    /// <summary>Notes what the nodes must delete of a stack that is removed, if it is a preview.</summary>
    public static void NoteEnd(Draft draft, Stack stack)
    {
        if (stack.Preview is null || draft.Cluster?.Clone() is not { } cluster)
            return;
        if (draft.Level >= FormatLevel.Fifth)
            HandOverVolumes(draft, stack.Name);
        var earlier = cluster.EndedPreviews.FirstOrDefault(ended => ended.Stack == stack.Name);
        PreviewSpec.RemoveAll(cluster.EndedPreviews, ended => ended.Stack == stack.Name);
        cluster.EndedPreviews.Add(new EndedPreview
        {
            Stack = stack.Name, EndedMs = draft.NowMs,
            Images = { (earlier?.Images ?? []).Union(stack.Preview.Images).TakeLast(ImagesMost) },
        });
        if (cluster.EndedPreviews.Count > EndedMost)
            cluster.EndedPreviews.RemoveAt(0);
        draft.Put(cluster);
    }

    /// <summary>Gives up the ordered certificates that a preview had before a change, and no longer needs.</summary>
    public static void ReleaseCertificates(Draft draft, Stack? before)
    {
        if (before?.Preview is null)
            return;
        var hosts = before.Spec.Services.SelectMany(service => service.Http).Select(route => route.Host);
        foreach (var host in hosts.Distinct().Where(host => !IsOrdered(draft, host)))
            SecretChanges.Release(draft, SecretKind.Secret, HttpRoutes.CertificateName(host));
    }

    /// <summary>Returns whether a certificate has arrived after the end of its preview.</summary>
    public static bool IsLate(Draft draft, PutCertificate put) =>
        draft.Level >= FormatLevel.Fourth && PreviewHosts.HasForm(put.Host) && !IsOrdered(draft, put.Host);

    public static Refusal? Forget(Draft draft, ForgetPreview forget)
    {
        if (draft.Level < FormatLevel.Fourth || draft.Cluster?.Clone() is not { } cluster)
            return Refuse.Invalid(LevelErrors.TooEarly("a preview"));
        PreviewSpec.RemoveAll(cluster.EndedPreviews, e => (e.Stack, e.EndedMs) == (forget.Stack, forget.EndedMs));
        draft.Put(cluster);
        return null;
    }

    /// <summary>Moves the ends with the leader's clock, so that a wrong clock removes no preview.</summary>
    public static void Shift(Draft draft, long byMs)
    {
        foreach (var stack in draft.Stacks.Where(stack => stack.Preview is not null).ToList())
            draft.Amend(new Stack(stack)
            {
                Preview = new Preview(stack.Preview) { EndsMs = stack.Preview.EndsMs + byMs },
            });
    }

    // A volume that a real stack writes needs backups, and must outlive the removal of that stack.
    private static void HandOverVolumes(Draft draft, string preview)
    {
        var heirs = from volume in draft.Volumes
                    where volume.Stack == preview
                    from service in draft.Services
                    where !PreviewNames.IsPreview(service.Stack) && service is { Removing: false, Run: null }
                    where service.Spec.Container.Mounts.Any(
                        mount => !mount.ReadOnly && VolumeNames.Of(service.Stack, mount) == volume.Name)
                    select (volume.Name, service.Stack);
        foreach (var (volume, stack) in heirs.ToList())
            draft.Edit(volume).Stack = stack;
    }

    private static bool IsOrdered(Draft draft, string host) =>
        draft.Services.Any(service => !service.Removing && HttpRoutes.OrderedHosts(service).Contains(host));

    private static Refusal? Check(Draft draft, PutStack put)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("a preview"));
        if (put.Spec.Services.Any(service => service.Container is null))
            return Refuse.Invalid($"preview {put.Spec.Name}: each service needs a container");
        if (PreviewRules.Errors(put.Spec) is [_, ..] errors)
            return Refuse.Invalid(string.Join('\n', errors));
        if (PreviewLimits.LifeOf(put.Spec.Preview, put.Preview)
            is < PreviewLimits.LifeLeastMs or > PreviewLimits.LifeMostMs)
            return Refuse.Invalid($"preview {put.Spec.Name}: it can live for {PreviewLimits.LifeAccepted}");
        var known = draft.Stack(put.Spec.Name);
        // No other code may get the secrets of a rehearsal, and no rehearsal the files or visitors of another preview.
        if (known is not null && (known.IsRehearsal() || IsRehearsal(put)))
            return Refuse.Conflict($"preview {known.Name}: a restored copy cannot be applied again, and needs a name "
                + $"of its own; choose another name, or run `orc preview rm {known.Name}`");
        return CheckName(draft, put.Spec.Name, put.Preview?.Name ?? "")
            ?? (known is null ? CheckNew(draft, put.Spec.Name, isCounted: !IsRehearsal(put)) : null);
    }

    private static bool IsRehearsal(PutStack put) => put.PreviewData is { Rehearsal: not RehearsalKind.None };

    private static Refusal? CheckName(Draft draft, string stack, string name)
    {
        var parent = PreviewNames.RootOf(stack);
        if (name.Length == 0)
            return null;
        if (PreviewNames.FindError(parent, name) is not null || PreviewNames.StackOf(parent, name) != stack)
            return Refuse.Invalid($"preview {stack}: the name in the request belongs to another stack");
        var known = draft.Stack(stack)?.Preview.Name ?? name;
        return known == name || known == PreviewNames.LabelOf(stack) ? null
            : Refuse.Conflict($"preview {stack}: a preview with another name has this stack; choose another name");
    }

    // Restored servers find the volumes of a later preview, but do not know whether these have data of production.
    private static Volume? FindLeftVolume(Draft draft, string stack) => draft.Volumes
        .Where(volume => volume.Stack.Length > 0 || draft.Cluster is { RestoreId.Length: > 0 })
        .FirstOrDefault(volume => volume.Name.StartsWith($"{stack}_", StringComparison.Ordinal));

    private static Refusal? CheckNew(Draft draft, string stack, bool isCounted)
    {
        var parent = PreviewNames.RootOf(stack);
        if (draft.Stack(parent) is null)
            return Refuse.NotFound($"preview {stack}: there is no stack {parent}; first apply it without --preview");
        // A new preview must not find the data of an earlier one, which may have had more rights.
        if (draft.Services.Any(service => service.Stack == stack) || draft.Volumes.Any(volume => volume.Stack == stack))
            return Refuse.Conflict($"preview {stack}: an earlier one is still being removed, as `orc preview ls` "
                + "shows; wait for that, or choose another name");
        if (draft.Level >= FormatLevel.Fifth && FindLeftVolume(draft, stack) is { } left)
            return Refuse.Conflict($"preview {stack}: an earlier one has left the volume {left.Name}; choose another "
                + "name, or let the cluster's owner save and remove that volume");
        return isCounted && PreviewLimits.WhyFull(draft.Stacks, draft.Accounts.PolicyOf(parent)) is { } full
            ? Refuse.Forbidden(full) : null;
    }

    private static Refusal? Check(Draft draft, string stack, ServiceSpec run)
    {
        if (draft.Stack(stack) is null)
            return Refuse.NotFound($"preview {stack}: it has ended");
        if (run.Container?.Secrets.Any(used => draft.Secrets.Find(used.Version) is { Kind: SecretKind.Secret } secret
            && secret.Stack != stack) == true)
            return Refuse.Invalid($"run: preview {stack} has only secrets of its own");
        return PreviewRules.Errors(stack, run).ToList() is [_, ..] errors
            ? Refuse.Invalid(string.Join('\n', errors)) : null;
    }
}
