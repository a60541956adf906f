using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Traefik;

/// <summary>Collects the keys of an item of x-orc-http. Each value has the position of its label, for errors.</summary>
internal sealed class RouteText
{
    private readonly OrderedDictionary<string, YamlNode> _values = new(StringComparer.OrdinalIgnoreCase);

    public static YamlScalar Scalar(Label label, string text) => new(label.Field.Node.At, text, plain: false);

    public IEnumerable<string> Keys => _values.Keys;

    /// <summary>Sets a key such as "cors/max_age" if its label exists. The default value is that of the label.
    /// </summary>
    public void Set(string key, Label? label, string? value = null)
    {
        if (label is not null)
            Add(key, label, Scalar(label, value ?? label.Value));
    }

    public void SetIf(string key, Label? label, string value = "true") =>
        Set(key, label is { IsTrue: true } ? label : null, value);

    public void SetList(string key, Label? label)
    {
        if (label is not null)
            Add(key, label, new YamlSequence(label.Field.Node.At, [.. label.Items.Select(i => Scalar(label, i))]));
    }

    public IEnumerable<YamlEntry> ToEntries() =>
        from pair in _values
        let parts = pair.Key.Split('/', 2)
        group new YamlEntry(parts.Length > 1 ? parts[1] : "", pair.Value.At, pair.Value) by parts[0] into option
        let first = option.First()
        select new YamlEntry(
            option.Key, first.At, _values.GetValueOrDefault(option.Key) ?? new YamlMapping(first.At, [.. option]));

    private void Add(string key, Label label, YamlNode node)
    {
        if (!_values.TryAdd(key, node)
            && !((_values[key], node) is (YamlScalar known, YamlScalar next) && known.Value == next.Value))
            throw label.Refuse($"two middlewares set {key}");
    }
}
