using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>A set of names for each key, in ordinal order. A key without names is removed.</summary>
public sealed class NameSets
{
    internal static NameSets None { get; } =
        new(ImmutableSortedDictionary.Create<string, ImmutableSortedSet<string>>(StringComparer.Ordinal));

    private static readonly ImmutableSortedSet<string> s_empty =
        ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private readonly ImmutableSortedDictionary<string, ImmutableSortedSet<string>> _all;

    private NameSets(ImmutableSortedDictionary<string, ImmutableSortedSet<string>> all) => _all = all;

    public IEnumerable<string> Keys => _all.Keys;

    public int Count => _all.Count;

    public ImmutableSortedSet<string> Of(string key) => _all.GetValueOrDefault(key, s_empty);

    internal NameSets Add(string key, string name) => new(_all.SetItem(key, Of(key).Add(name)));

    internal NameSets Remove(string key, string name)
    {
        var rest = Of(key).Remove(name);
        return new(rest.IsEmpty ? _all.Remove(key) : _all.SetItem(key, rest));
    }
}
