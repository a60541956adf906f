using System.Text.Json;

namespace Orchestrator.Oci;

/// <summary>
/// Handles null in image documents. The JSON reader puts it into every list and property, whatever their types say.
/// Tools that are written in Go write null for an empty list, so it is accepted wherever it can have a meaning.
/// </summary>
internal static class JsonNulls
{
    public static IReadOnlyList<T>? Skip<T>(IReadOnlyList<T>? items) where T : class =>
        items is not null && items.Any(item => item is null) ? [.. items.Where(item => item is not null)] : items;

    public static Dictionary<string, string>? Empty(Dictionary<string, string>? values) =>
        values is not null && values.ContainsValue(null!)
            ? values.ToDictionary(v => v.Key, v => v.Value ?? "") : values;

    /// <exception cref="JsonException">The value is null.</exception>
    public static void Refuse(object? value, string field)
    {
        if (value is null)
            throw new JsonException($"{field} is null");
    }

    /// <exception cref="JsonException">An item is null.</exception>
    public static void RefuseItems(IEnumerable<object?> items, string field)
    {
        if (items.Contains(null))
            throw new JsonException($"an entry of {field} is null");
    }
}
