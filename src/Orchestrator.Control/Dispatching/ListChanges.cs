using System.Runtime.CompilerServices;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Finds the differences between two lists by comparing references, so an object that did not change must be the same
/// in both. Most sessions compare the same two lists. So the result is computed once, and kept as long as the earlier
/// list exists.
/// </summary>
internal static class ListChanges
{
    /// <summary>Objects to add or replace, and the ids of removed ones.</summary>
    public sealed record Changes<T>(IReadOnlyList<T> Put, IReadOnlyList<string> Removed);

    public static Changes<T> Between<T>(IReadOnlyList<T> before, IReadOnlyList<T> now, Func<T, string> idOf)
        where T : class
    {
        var kept = Kept<T>.ByEarlierList;
        if (!kept.TryGetValue(before, out var known) || !ReferenceEquals(known.Now.Target, now))
            kept.AddOrUpdate(before, known = new Answer<T>(new WeakReference(now), Find(before, now, idOf)));
        return known.Changes;
    }

    private static Changes<T> Find<T>(IReadOnlyList<T> before, IReadOnlyList<T> now, Func<T, string> idOf)
        where T : class
    {
        var known = new HashSet<T>(before, ReferenceEqualityComparer.Instance);
        var ids = now.Select(idOf).ToHashSet(StringComparer.Ordinal);
        return new([.. now.Where(n => !known.Contains(n))], [.. before.Select(idOf).Where(id => !ids.Contains(id))]);
    }

    // With a strong reference, one list would keep all others alive.
    private sealed record Answer<T>(WeakReference Now, Changes<T> Changes);

    private static class Kept<T>
    {
        public static ConditionalWeakTable<IReadOnlyList<T>, Answer<T>> ByEarlierList { get; } = [];
    }
}
