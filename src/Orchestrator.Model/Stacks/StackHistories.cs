using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Keeps the last applies of each stack, with the secrets that they use.</summary>
internal static class StackHistories
{
    private const int AppliesMost = 10, PartsMost = 2000, SeriesGapMs = 30_000;

    /// <summary>`docker stack deploy` sends each object once, and does not say when it is done. So a series ends with a
    /// pause, or when an object comes again.</summary>
    public static PartSeries? ContinueSeries(Stack? before, PutStack put, long nowMs) => put.Parts.Count == 0 ? null
        : before?.Series is { Parts.Count: < PartsMost } series && series.User == put.AppliedBy
            && nowMs - before.UpdatedMs <= SeriesGapMs && !series.Parts.Intersect(put.Parts).Any()
            ? new(series) { Parts = { put.Parts } } : new() { User = put.AppliedBy, Parts = { put.Parts } };

    public static void Add(Draft draft, Stack? before, Stack stack, PutStack put)
    {
        var applies = draft.Histories.GetValueOrDefault(stack.Name)?.Applies.ToList()
            ?? (before is null ? [] : [ApplyOf(before, 1, new PutStack())]);
        if (applies is [.., var same] && !same.Spec.Equals(stack.Spec) && draft.Level >= FormatLevel.Fourth
            && RecordedPlatforms.AreAlike(same.Spec, stack.Spec))
            applies[^1] = new StackApply(same) { Spec = stack.Spec };
        if (applies is not [.., var last] || !last.Spec.Equals(stack.Spec))
        {
            if (stack.Series is { HasApply: true })
                applies[^1] = ApplyOf(stack, applies[^1].Number, put);
            else
                applies.Add(ApplyOf(stack, (applies.LastOrDefault()?.Number ?? 0) + 1, put));
            stack.Series?.HasApply = true;
        }
        draft.Put(stack.Name, new StackHistory { Applies = { applies.TakeLast(AppliesMost) } });
    }

    private static StackApply ApplyOf(Stack stack, int number, PutStack put) => new StackApply
    {
        Stack = stack.Name, Number = number, Revision = stack.Revision, AtMs = stack.UpdatedMs,
        User = put.AppliedBy, Spec = stack.Spec, Origin = put.Origin,
    };
}
