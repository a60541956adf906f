using Orchestrator.Compose.Yaml;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// Expands the variables in all values of a document, but not in its keys. Parts without variables are not copied.
/// </summary>
internal sealed class TreeInterpolation(Func<string, string?> lookup, Report report)
{
    public YamlNode Expand(YamlNode node, string path)
    {
        // This visits an aliased value once for each use, so the budget gets its whole size.
        report.Spend(node.At, path, path.Length + ((node as YamlScalar)?.Value.Length ?? 0));
        return node switch
        {
            YamlScalar scalar => Expand(scalar, path),
            YamlSequence list => Expand(list, path),
            YamlMapping mapping => Expand(mapping, path),
            _ => node,
        };
    }

    private YamlScalar Expand(YamlScalar scalar, string path)
    {
        var expansion = Template.Expand(scalar.Value, lookup, bytes => report.Spend(scalar.At, path, bytes));
        if (ReferenceEquals(expansion.Value, scalar.Value))
            return scalar;
        if (expansion.Error is { } error)
            report.Error(scalar.At, path, error);
        if (expansion.Required is { } required)
            report.NoteMissing(scalar.At, path, required);
        if (scalar.Value.StartsWith("$PWD", StringComparison.Ordinal)
            || scalar.Value.StartsWith("${PWD", StringComparison.Ordinal))
            report.Notes.TextsWithDirectory.Add(expansion.Value);
        NoteGaps(scalar, path, expansion);
        return new YamlScalar(scalar.At, expansion.Value, plain: false) { Mark = scalar.Mark };
    }

    private void NoteGaps(YamlScalar scalar, string path, Expansion expansion)
    {
        var key = !path.EndsWith(']') ? path[(path.LastIndexOf('.') + 1)..]
            : scalar.Value.Split('=', 2) is [var name, _] && !name.Contains('$', StringComparison.Ordinal) ? name : "";
        var isOfSecret = expansion.Gaps.Count > 0 && SecretNames.IsLikely(key);
        if (expansion.Gaps.Any(gap => gap.LooksLiteral(isOfSecret)))
        {
            report.Notes.Gaps.AddLiteral(scalar.At);
            return;
        }
        report.Notes.Gaps.AddValue(scalar.At, expansion);
        foreach (var gap in expansion.Gaps.Where(gap => !gap.IsSet))
            report.WarnOfUnset(
                scalar.At, path, gap.Name, $"; to give it a default value, write ${{{gap.Name}:-default}}");
    }

    private YamlSequence Expand(YamlSequence list, string path)
    {
        var items = list.Items.Select((item, i) => Expand(item, $"{path}[{i}]")).ToList();
        return items.SequenceEqual(list.Items) ? list : new YamlSequence(list.At, items) { Mark = list.Mark };
    }

    private YamlMapping Expand(YamlMapping mapping, string path)
    {
        var entries = mapping.Entries.Select(e => e with { Value = Expand(e.Value, path.Length == 0 ? e.Key : $"{path}.{e.Key}") }).ToList();
        return entries.SequenceEqual(mapping.Entries) ? mapping : new YamlMapping(mapping.At, entries) { Mark = mapping.Mark };
    }
}
