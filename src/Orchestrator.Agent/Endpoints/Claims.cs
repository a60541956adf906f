namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// Stores the keys and values of the nftables table that services, containers and networks (the owners) have set. If
/// several owners set a key, the owner whose name sorts first decides its value. The class also records which values
/// have changed.
/// </summary>
internal sealed class Claims<T> where T : class
{
    private readonly Dictionary<Element, SortedList<string, T>> _claims = [];
    private readonly Dictionary<Element, T?> _before = [];

    public IEnumerable<(Element Key, T Value)> All => _claims.Select(c => (c.Key, c.Value.Values[0]));

    /// <summary>The values that have changed since the kernel's table was last updated. "Before" is null for a new key,
    /// and "Now" is null for a removed one.</summary>
    public IEnumerable<(Element Key, T? Before, T? Now)> Changes =>
        _before.Select(b => (b.Key, Before: b.Value, Now: Find(b.Key))).Where(c => !Equals(c.Before, c.Now));

    public void Replace(string owner, IReadOnlyDictionary<Element, T> before, IReadOnlyDictionary<Element, T> now)
    {
        foreach (var key in before.Keys.Where(k => !now.ContainsKey(k)))
            Put(key, owner, null);
        foreach (var (key, value) in now)
            if (!before.TryGetValue(key, out var known) || !known.Equals(value))
                Put(key, owner, value);
    }

    public void MarkApplied() => _before.Clear();

    public T? Find(Element key) => _claims.TryGetValue(key, out var claims) ? claims.Values[0] : null;

    private void Put(Element key, string owner, T? value)
    {
        _before.TryAdd(key, Find(key));
        if (!_claims.TryGetValue(key, out var claims))
            claims = _claims[key] = new SortedList<string, T>(1, StringComparer.Ordinal);
        if (value is null)
            claims.Remove(owner);
        else
            claims[owner] = value;
        if (claims.Count == 0)
            _claims.Remove(key);
    }
}
