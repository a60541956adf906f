namespace Orchestrator.Local.UseCases;

/// <summary>Finds an object by its id, its name or the beginning of its id, in this order.</summary>
internal static class NameSearch
{
    public static T Find<T>(
        IReadOnlyList<T> all, string text, Func<T, string> idOf, Func<T, string> nameOf, string kind)
        where T : class =>
        all.FirstOrDefault(one => idOf(one) == text) ?? all.FirstOrDefault(one => nameOf(one) == text)
        ?? all.Where(one => text.Length > 0 && idOf(one).StartsWith(text, StringComparison.Ordinal)).ToList() switch
        {
            [var only] => only,
            // Scripts search for these words of Docker.
            [] => throw LocalRefusal.NotFound(
                kind == "container" ? $"No such container: {text}" : $"{kind} {text} not found"),
            _ => throw LocalRefusal.Invalid($"the ids of several {kind}s begin with \"{text}\"; use a longer part"),
        };
}
