using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Keeps the last applies of each stack, with the secrets that they use.</summary>
internal static class StackHistories
{
    /// <summary>The user of an entry that shows what ran, because that was not the last apply.</summary>
    public const string RunningUser = "cluster:running";

    private const int AppliesMost = 10, PartsMost = 2000, SeriesGapMs = 30_000;

    /// <summary>`docker stack deploy` sends each object once, and does not say when it is done. So a series ends with a
    /// pause, or when an object comes again.</summary>
    public static PartSeries? ContinueSeries(Stack? before, PutStack put, long nowMs) => put.Parts.Count == 0 ? null
        : before?.Series is { Parts.Count: < PartsMost } series && series.User == put.AppliedBy
            && nowMs - before.UpdatedMs <= SeriesGapMs && !series.Parts.Intersect(put.Parts).Any()
            ? new(series) { Parts = { put.Parts } } : new() { User = put.AppliedBy, Parts = { put.Parts } };

    /// <summary>Call this before a change of the stack. If a rollback or a removal has changed its services since the
    /// last apply, they get an entry, to which a rollback of this change returns.</summary>
    /// <param name="withScale">True if a service that was only scaled counts as changed.</param>
    public static void NoteRunning(Draft draft, string name, bool withScale = false)
    {
        if (draft.Level < FormatLevel.Fifth || draft.Histories.GetValueOrDefault(name)?.Applies is not [.., var last]
            || last.Spec.Services.All(listed => RunsAsListed(draft, name, listed, withScale))
            || last.User == RunningUser)
            return;
        var entry = new StackApply
        {
            Stack = name, Number = last.Number + 1, Revision = draft.Revision - 1, AtMs = draft.NowMs,
            User = RunningUser, Spec = PresentStacks.WithVersions(draft.Before, name),
        };
        draft.Put(name, new StackHistory(draft.Histories[name]) { Applies = { entry } });
    }

    public static void Add(Draft draft, Stack? before, Stack stack, PutStack put)
    {
        var applies = draft.Histories.GetValueOrDefault(stack.Name)?.Applies.ToList()
            ?? (before is null ? [] : [ApplyOf(before, 1, new PutStack())]);
        if (applies is [.., var same] && !same.Spec.Equals(stack.Spec) && draft.Level >= FormatLevel.Fourth
            && RecordedPlatforms.AreAlike(same.Spec, stack.Spec))
            applies[^1] = new StackApply(same) { Spec = stack.Spec };
        var text = TextOf(draft, put);
        if (applies is not [.., var last] || !last.Spec.Equals(stack.Spec) || last.User == RunningUser
            || (text is not null && last.TextVersion.Length > 0 && last.TextVersion != text.Version))
        {
            if (stack.Series is { HasApply: true })
                applies[^1] = new StackApply(ApplyOf(stack, applies[^1].Number, put)) { Saved = applies[^1].Saved };
            else
                applies.Add(ApplyOf(stack, (applies.LastOrDefault()?.Number ?? 0) + 1, put));
            applies[^1].Rollback = put.Reverts && draft.Level >= FormatLevel.Seventh;
            applies[^1].RemovedJobs.Add(draft.Level >= FormatLevel.Eighth ? FindRemovedJobs(draft, before, stack) : []);
            stack.Series?.HasApply = true;
        }
        if (text is not null)
            applies[^1] = new StackApply(applies[^1]) { TextVersion = text.Version };
        text ??= draft.Histories.GetValueOrDefault(stack.Name)?.Text;
        draft.Put(stack.Name, new StackHistory { Applies = { applies.TakeLast(AppliesMost) }, Text = text });
    }

    /// <summary>Returns whether the next apply takes over a number of replicas that comes from scaling. A rollback of
    /// that apply must then keep the number.</summary>
    public static bool TakesScale(Draft draft, StackSpec next) => draft.Level >= FormatLevel.Eighth
        && draft.Histories.GetValueOrDefault(next.Name)?.Applies is [.., var last]
        && last.Spec.Services.Join(next.Services, spec => spec.Name, spec => spec.Name, ValueTuple.Create).Any(pair =>
            pair.Item1.Replicas != pair.Item2.Replicas
            && draft.Service(ServiceIds.Of(next.Name, pair.Item2.Name))?.Spec.Replicas == pair.Item2.Replicas);

    // The record of a removed service is soon gone, and a rollback would take it for one that has yet to run.
    private static IEnumerable<string> FindRemovedJobs(Draft draft, Stack? before, Stack stack) =>
        from spec in (before?.Spec.Services ?? []).ExceptBy(stack.Spec.Services.Select(s => s.Name), s => s.Name)
        let service = draft.Service(ServiceIds.Of(stack.Name, spec.Name))
        where service is not null && !service.Spec.HasClients() && (service.Rollout?.Skipped == true
            || draft.ReplicasOf(service.Id).All.Any(replica => replica.SpecRevision == service.SpecRevision
                && replica.Desired == DesiredState.DesiredRunning && replica.IsDone(service.Spec)))
        select spec.Name;

    private static KeptText? TextOf(Draft draft, PutStack put) =>
        draft.Level >= FormatLevel.Fifth && draft.Secrets.Find(put.TextVersion) is not null
            ? new KeptText { Version = put.TextVersion, Revision = draft.Revision } : null;

    private static bool RunsAsListed(Draft draft, string stack, ServiceSpec listed, bool withScale) =>
        draft.Service(ServiceIds.Of(stack, listed.Name)) is { Removing: false } service
        && (!withScale || listed.Autoscale is not null || service.Spec.Replicas == listed.Replicas)
        && !SpecDifference.ReplacesReplicas(service.Spec.WithoutDemands(), listed);

    private static StackApply ApplyOf(Stack stack, int number, PutStack put) => new StackApply
    {
        Stack = stack.Name, Number = number, Revision = stack.Revision, AtMs = stack.UpdatedMs,
        User = put.AppliedBy, Spec = stack.Spec, Origin = put.Origin, RollbackRights = put.RollbackRights,
        Failure = put.Failure,
    };
}
