using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Users;

namespace Orchestrator.Compose.Projects;

/// <summary>Replaces the placeholders of hidden values. Each one gets the value at the same place in the caller's own
/// export. So it can neither move a value, nor show one that the caller may not see.</summary>
/// <param name="export">Returns that export, or null if there is none. It is null itself without a cluster.</param>
internal sealed class StoredValues(Func<string?>? export, Report report)
{
    private const string InList = "=" + SpecValues.Hidden;

    private static readonly string[] s_identity = ["host", "path", "match", "image", "user"];

    private readonly Lazy<YamlNode?> _stored = new Lazy<YamlNode?>(() => Parse(export?.Invoke()));

    public YamlMapping Apply(YamlMapping root)
    {
        var whole = new Field("", "", root.At, root, report);
        foreach (var kind in whole.Entries().Where(entry => entry.Key is "secrets" or "configs" && entry.IsMapping))
            foreach (var secret in kind.Entries().Where(NeedsContent))
                secret.RefuseIf(
                    export is not null && Child(Child(_stored.Value, kind.Key), secret.Key) is var stored
                        && (stored is null || Child(stored, "external") is not null),
                    $"has {StoredParts.Key}, but the stack has no stored content of this name; {StoredParts.Remedy}");
        return HasPlaceholder(root) ? (YamlMapping)Fill(whole, _stored.Value) : root;
    }

    private static bool NeedsContent(Field secret) => secret.IsMapping && secret.Find("external") is null
        && secret.Find(StoredParts.Key)?.Node is YamlScalar { Value: "true" };

    private static bool HasPlaceholder(YamlNode node) => node switch
    {
        YamlScalar scalar => scalar.Value == SpecValues.Hidden,
        YamlSequence list => list.Items.Any(item => HasPlaceholder(item) || NameIn(item) is not null),
        _ => ((YamlMapping)node).Entries.Any(entry => HasPlaceholder(entry.Value)),
    };

    /// <summary>Returns the name of an item such as <c>TOKEN=(hidden)</c>, or null.</summary>
    private static string? NameIn(YamlNode item) =>
        item is YamlScalar { Value: var text } && text.EndsWith(InList, StringComparison.Ordinal)
        && text.IndexOf('=', StringComparison.Ordinal) == text.Length - InList.Length ? text[..^InList.Length] : null;

    private static YamlNode Fill(Field field, YamlNode? stored) => field.Node switch
    {
        _ when !HasPlaceholder(field.Node) => field.Node,
        YamlMapping => new YamlMapping(field.Node.At, [
            .. field.Entries().Select(each => new YamlEntry(each.Key, each.KeyAt, Fill(each, Child(stored, each.Key)))),
        ]),
        YamlSequence list =>
            new YamlSequence(list.At, [.. field.Items().Select((item, index) => FillItem(item, index, list, stored))]),
        _ => stored is null or YamlMapping ? Refuse(field) : Move(stored, field.Node.At),
    };

    private static YamlNode FillItem(Field item, int index, YamlSequence list, YamlNode? stored)
    {
        if (NameIn(item.Node) is { } name)
            return Child(stored, name) is YamlScalar value
                ? new YamlScalar(item.Node.At, $"{name}={value.Value}", plain: false) : Refuse(item);
        var known = item.IsMapping && stored is YamlSequence { Items: var items } ? items : [];
        // A route has a name. A hook has only its place, which means nothing once the list has another length.
        var candidates = Child(item.Node, "host") is not null ? known
            : known.Where((_, place) => place == index && known.Count == list.Items.Count);
        return Fill(item, candidates.FirstOrDefault(other => IdentityOf(other).SequenceEqual(IdentityOf(item.Node))));
    }

    private static IEnumerable<string?> IdentityOf(YamlNode item) =>
        s_identity.Select(key => (Child(item, key) as YamlScalar)?.Value);

    private static YamlNode Refuse(Field field)
    {
        field.Refuse($"{SpecValues.Hidden} stands for a stored value, but none is known here; write the value itself");
        return field.Node;
    }

    // Errors must name the line of the placeholder.
    private static YamlNode Move(YamlNode node, Position at) => node switch
    {
        YamlScalar scalar => new YamlScalar(at, scalar.Value, scalar.Plain),
        YamlSequence list => new YamlSequence(at, [.. list.Items.Select(item => Move(item, at))]),
        _ => new YamlMapping(at, []),
    };

    private static YamlNode? Child(YamlNode? node, string key) =>
        (node as YamlMapping)?.Entries.FirstOrDefault(entry => entry.Key == key).Value;

    private static YamlNode? Parse(string? text)
    {
        var ignored = new Report("the stack's export");
        return text is not null && YamlReader.Read(text, new Origin("", "/", _ => null), ignored) is [var root]
            ? new TreeInterpolation(_ => null, ignored).Expand(root, "") : null;
    }
}
