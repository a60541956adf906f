using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Remembers where a stack's file is kept, because the next apply from there replaces an edit.</summary>
public static class ApplyOrigins
{
    /// <summary>Returns the last apply of each kind, newest first.</summary>
    public static IReadOnlyList<ApplyOrigin> Of(ClusterState state, Stack stack) =>
        Of(stack, state.Histories.GetValueOrDefault(stack.Name));

    /// <summary>Returns the origins after an apply. A rollback comes from the cluster itself, so it adds none.
    /// </summary>
    internal static IEnumerable<ApplyOrigin> After(Draft draft, Stack? known, PutStack put)
    {
        if (draft.Level < FormatLevel.Fourth)
            return [];
        var earlier = known is null ? [] : Of(known, draft.Histories.GetValueOrDefault(known.Name));
        var origin = new ApplyOrigin
        {
            Way = WayOf(put.Origin, put.Parts.Count > 0, put.Way), IsEdit = put.IsEdit && put.Origin is null,
            User = put.AppliedBy, AtMs = draft.NowMs, Source = put.Origin?.Source ?? "",
        };
        return put.Reverts ? earlier : earlier.Prepend(origin).DistinctBy(each => (each.Way, each.IsEdit));
    }

    private static List<ApplyOrigin> Of(Stack stack, StackHistory? history)
    {
        if (stack.Origins.Count > 0)
            return [.. stack.Origins];
        var last = history?.Applies.LastOrDefault();
        return
        [
            new ApplyOrigin
            {
                Way = WayOf(last?.Origin, stack.MadeOfParts, ApplyWay.Unknown), User = last?.User ?? "",
                AtMs = stack.UpdatedMs, Source = last?.Origin?.Source ?? "",
            },
        ];
    }

    private static ApplyWay WayOf(GitOrigin? run, bool isPart, ApplyWay told)
    {
        if (run is not null)
            return ApplyWay.Source;
        return isPart ? ApplyWay.Docker : told;
    }
}
