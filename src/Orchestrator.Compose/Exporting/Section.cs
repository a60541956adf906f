using System.Collections;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Exporting;

/// <summary>Collects the keys of a mapping. Empty texts, 0, false and empty sections are left out, because they are
/// the defaults.</summary>
internal sealed class Section : IEnumerable<YamlEntry>
{
    private readonly List<YamlEntry> _entries = [];

    public bool IsEmpty => _entries.Count == 0;

    /// <summary>The mapping, also if it is empty.</summary>
    public YamlMapping Node => new YamlMapping(default, _entries);

    /// <summary>The mapping, or true for a key that only needs to be switched on.</summary>
    public YamlNode OrTrue => IsEmpty ? Nodes.True : Node;

    public void Add(string key, YamlNode? value)
    {
        if (value is not null)
            _entries.Add(new YamlEntry(key, default, value));
    }

    public void Add(string key, string text) => Add(key, text.Length > 0 ? Nodes.Text(text) : null);

    public void Add(string key, long number) => Add(key, number != 0 ? Nodes.Number(number) : null);

    public void Add(string key, bool flag) => Add(key, flag ? Nodes.True : null);

    public void Add(string key, Section inner) => Add(key, inner.IsEmpty ? null : inner.Node);

    public void Add(Section more) => _entries.AddRange(more);

    /// <summary>Returns the value alone if the mapping has only this key.</summary>
    public YamlNode Shorten(string key) => _entries is [var only] && only.Key == key ? only.Value : Node;

    public IEnumerator<YamlEntry> GetEnumerator() => _entries.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
