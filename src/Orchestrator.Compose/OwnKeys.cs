namespace Orchestrator.Compose;

/// <summary>Tells where an x-orc- key belongs, for the errors about a key in the wrong place.</summary>
/// <param name="places">Returns the places of each key. It is called only after such an error.</param>
internal sealed class OwnKeys(Func<ILookup<string, string>> places)
{
    public static OwnKeys None { get; } = new OwnKeys(() => Array.Empty<string>().ToLookup(key => key));

    public static bool IsOwn(string key) => key.StartsWith("x-orc-", StringComparison.Ordinal);

    /// <summary>Returns text such as "belongs under services.NAME", or null for an unknown key.</summary>
    public string? PlaceOf(string key) =>
        places().Contains(key) ? $"belongs under {string.Join(" or ", places()[key])}" : null;

    /// <summary>Returns the error for an x-orc- key that is misspelt or in the wrong place. Returns null if the key
    /// resembles no known key.</summary>
    public string? Advice(string key)
    {
        if (!IsOwn(key))
            return null;
        if (PlaceOf(key) is { } place)
            return $"the key \"{key}\" cannot be used here; it {place}";
        return Spelling.Nearest(key, places().Select(known => known.Key)) is { } nearest
            ? $"unknown key \"{key}\"; did you mean \"{nearest}\", which {PlaceOf(nearest)}?" : null;
    }
}
