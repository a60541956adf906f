using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Interpolation;

/// <summary>Reports the gaps that have reached the merged document.</summary>
internal static class UsedGaps
{
    public static void Report(Field field)
    {
        if (IsNote(field))
            return;
        var gaps = field.Report.Notes.Gaps;
        if (field.Node is not YamlScalar scalar)
            foreach (var child in field.IsList ? field.Items() : field.Entries())
                Report(child);
        else if (gaps.IsLiteral(scalar.At))
            field.Refuse(
                "has a $ before a name that is not set, so a part of the value would be lost; write $$ for a dollar "
                + "sign, or ${NAME} for a variable");
        else
            field.NoteGaps(gaps.At(scalar.At), scalar.Value);
    }

    // The names of services, variables and labels may begin with x-, too.
    private static bool IsNote(Field entry) => entry.Key.StartsWith("x-", StringComparison.Ordinal)
        && !OwnKeys.IsOwn(entry.Key) && entry.Path.Split('.') is [_] or ["services", _, _];
}
