namespace Orchestrator.Compose.Yaml;

/// <summary>Follows each gap from its variable to the values that the stack uses in the end. A value that a later file
/// replaces, or that belongs to an inactive service, has lost nothing.</summary>
internal sealed class GapNotes
{
    private const int MaxGapsOfValue = 20;

    private readonly Dictionary<(string Name, string Value), IReadOnlyList<Gap>> _ofVariables = [];
    private readonly Dictionary<Position, IReadOnlyList<Gap>> _ofValues = [];
    private readonly HashSet<Position> _literals = [];
    private readonly HashSet<string> _absent = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Records a line of a file of variables that has only a name, which is not set.</summary>
    public void AddAbsent(string name) => _absent.Add(name);

    /// <summary>Returns those names since the last call.</summary>
    public List<string> TakeAbsent()
    {
        List<string> names = [.. _absent];
        _absent.Clear();
        return names;
    }

    /// <summary>Records a line of a file of variables that uses other variables.</summary>
    public void AddVariable(string name, Expansion expansion) =>
        _ofVariables[(name, expansion.Value)] = Trace(expansion);

    public void AddValue(Position at, Expansion expansion) => _ofValues[at] = Trace(expansion);

    /// <summary>Records a value with a dollar sign that is probably not meant as a variable.</summary>
    public void AddLiteral(Position at) => _literals.Add(at);

    /// <summary>Returns the gaps of a value that consists of one variable.</summary>
    public IReadOnlyList<Gap> Of(string name, string value) =>
        _ofVariables.GetValueOrDefault((name, value)) ?? (value.Length == 0 ? [new Gap(name, IsSet: true)] : []);

    /// <summary>Returns whether a file of variables has this value without any further variable.</summary>
    public bool IsWritten(string name, string value) => !_ofVariables.ContainsKey((name, value));

    public IReadOnlyList<Gap> At(Position value) => _ofValues.GetValueOrDefault(value, []);

    public bool IsLiteral(Position value) => _literals.Contains(value);

    private List<Gap> Trace(Expansion expansion) =>
    [
        .. expansion.Gaps.SelectMany(gap => gap.IsSet ? Of(gap.Name, "") : [gap])
            .Concat(expansion.Used.Distinct().SelectMany(used => Of(used.Name, used.Value)))
            .DistinctBy(gap => gap.Name).Take(MaxGapsOfValue),
    ];
}
