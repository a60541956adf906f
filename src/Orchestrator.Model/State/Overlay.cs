using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>Collects changes of an immutable dictionary, and applies them at the end. This is faster, because the same
/// few keys are read and changed many times.</summary>
internal sealed class Overlay<T>(ImmutableSortedDictionary<string, T> from)
    where T : class
{
    private readonly Dictionary<string, T?> _changed = new(StringComparer.Ordinal);

    public T? Get(string key) => _changed.TryGetValue(key, out var changed) ? changed : from.GetValueOrDefault(key);

    /// <summary>Sets the value of a key, or removes the key if the value is null.</summary>
    public void Set(string key, T? value) => _changed[key] = value;

    public ImmutableSortedDictionary<string, T> ToImmutable()
    {
        var builder = from.ToBuilder();
        foreach (var (key, value) in _changed)
            if (value is null)
                builder.Remove(key);
            else
                builder[key] = value;
        return builder.ToImmutable();
    }
}
