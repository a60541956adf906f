namespace Orchestrator.Registry;

/// <summary>A part of a sorted list of names.</summary>
/// <param name="HasMore">True if more names follow.</param>
internal sealed record Page(IReadOnlyList<string> Names, bool HasMore)
{
    /// <param name="names">All names in ordinal order.</param>
    /// <param name="most">The largest number of names; null for all.</param>
    /// <param name="last">The names after this one are returned. The name itself need not exist.</param>
    public static Page Of(IEnumerable<string> names, int? most, string? last)
    {
        var rest = names.Where(n => last is null || string.CompareOrdinal(n, last) > 0);
        if (most is not { } count)
            return new Page([.. rest], HasMore: false);
        List<string> page = [.. rest.Take(count)];
        return new Page(page, count > 0 && rest.Skip(count).Any());
    }
}
