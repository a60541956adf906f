using Google.Protobuf.Collections;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Services;

/// <summary>Reads pairs that may be a mapping (<c>KEY: value</c>) or a list (<c>- KEY=value</c>).</summary>
internal static class KeyValues
{
    /// <summary>Returns the pairs. The value is null if only the key was written.</summary>
    public static IEnumerable<(string Key, string? Value, Field Field)> Read(Field field)
    {
        if (!field.IsMapping && !field.IsList)
        {
            field.Expected("a mapping (KEY: value) or a list (- KEY=value)");
            return [];
        }
        return (field.IsMapping ? field.Entries().Select(FromEntry) : field.Items().Select(FromItem)).Where(k => IsKey(k.Key, k.Field));
    }

    public static void ReadLabels(Field field, MapField<string, string> labels)
    {
        foreach (var (key, value, _) in Read(field))
            labels[key] = value ?? "";
    }

    private static (string Key, string? Value, Field Field) FromEntry(Field entry)
    {
        if (entry.Node is YamlScalar { IsNull: true })
            return (entry.Key, null, entry);
        // The warning leaves the value out, because it may be a password.
        if (entry.Node is YamlScalar scalar && RewrittenValues.Describe(scalar) is { } difference)
            entry.Warn($"the value is passed as it is written, but Docker Compose {difference}; put it in quotes");
        return (entry.Key, entry.Written("text, a number or a boolean") ?? "", entry);
    }

    private static (string Key, string? Value, Field Field) FromItem(Field item)
    {
        var text = item.Text("KEY=value") ?? "?";
        var separator = text.IndexOf('=', StringComparison.Ordinal);
        return separator < 0 ? (text, null, item) : (text[..separator], text[(separator + 1)..], item);
    }

    private static bool IsKey(string key, Field field)
    {
        if (key.Length > 0 && !key.Contains('=', StringComparison.Ordinal) && !key.Contains('\0', StringComparison.Ordinal))
            return true;
        field.RefuseKey($"got the name \"{key}\"; expected a name that is not empty and has no =");
        return false;
    }
}
