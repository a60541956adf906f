namespace Orchestrator.Compose.Traefik;

/// <summary>
/// Labels whose names begin alike, such as those of one router. Reading removes a label, so that the unknown ones
/// remain. As in Traefik, the case of a name does not matter.
/// </summary>
internal sealed class LabelGroup(string name, IReadOnlyList<Label> all)
{
    private readonly List<Label> _unread = [.. all];

    public string Name => name;

    public IReadOnlyList<Label> All => all;

    public Label First => all[0];

    /// <summary>Finds a group by a name that may end with Traefik's provider. The result is unread.</summary>
    public static LabelGroup Find(IEnumerable<LabelGroup> groups, string kind, string reference, Label user)
    {
        var wanted = reference.Split('@') is [var plain, "docker" or "swarm"] ? plain : reference;
        var found = groups.Where(g => g.Name.Equals(wanted, StringComparison.OrdinalIgnoreCase)).ToList();
        if (found.Count == 0)
            throw user.Refuse($"the {kind} \"{reference}\" is not defined by labels here");
        return found.TrueForAll(g => g.Pairs().SetEquals(found[0].Pairs())) ? new(wanted, found[0].All)
            : throw user.Refuse($"the {kind} \"{reference}\" has several different definitions");
    }

    public Label? Take(string key) => Take(l => l.Key.Equals(key, StringComparison.OrdinalIgnoreCase)).LastOrDefault();

    public List<Label> TakeBelow(string prefix) =>
        Take(l => l.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            .ConvertAll(l => l with { Key = l.Key[prefix.Length..] });

    /// <summary>Groups the labels below a prefix by the next part of their names.</summary>
    public List<LabelGroup> TakeGroups(string prefix) =>
    [
        .. TakeBelow(prefix).GroupBy(
            l => l.Key.Split('.')[0], l => l with { Key = l.Key.Split('.', 2).ElementAtOrDefault(1) ?? "" },
            (part, labels) => new LabelGroup(part, [.. labels]), StringComparer.OrdinalIgnoreCase),
    ];

    public Label Require(string key) =>
        Take(key) is { Items.Length: > 0 } label ? label : throw First.Refuse($"{name} has no {key}");

    public void Ignore(params IEnumerable<string> keys)
    {
        foreach (var key in keys)
            Take(key);
    }

    /// <summary>Accepts a label only with a value that changes nothing.</summary>
    public void IgnoreIf(string key, string value) =>
        Take(l => $"{l.Key}={l.Value}".Equals($"{key}={value}", StringComparison.OrdinalIgnoreCase));

    public void RefuseRest()
    {
        if (_unread is [var label, ..])
            throw label.Refuse($"{name}.{label.Key} is not supported");
    }

    private List<Label> Take(Predicate<Label> fits)
    {
        var found = _unread.FindAll(fits);
        _unread.RemoveAll(fits);
        return found;
    }

    private HashSet<(string, string)> Pairs() => [.. all.Select(l => (l.Key.ToLowerInvariant(), l.Value))];
}
