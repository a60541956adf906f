namespace Orchestrator.Model.Findings;

/// <summary>A consequence of a change that its author should know.</summary>
/// <param name="Subject">The volume, path, variable or service that it is about. Empty means the whole stack.</param>
/// <param name="Remedies">The ways to make the change without this consequence.</param>
public sealed record ChangeFinding(
    FindingKind Kind, string Subject, string Problem, params IReadOnlyList<string> Remedies)
{
    /// <summary>The same consequence always has the same id. Only risks have one.</summary>
    public string Id { get; init; } = "";

    public string Stack { get; init; } = "";

    /// <summary>The name of the service in its stack, if the finding concerns a single one.</summary>
    public string Service { get; init; } = "";

    public FindingWeight Weight => Kind.Weight;

    /// <summary>Makes notes of sentences that contain their advice.</summary>
    public static IEnumerable<ChangeFinding> NotesOf(FindingKind kind, IEnumerable<string> sentences) =>
        sentences.Select(sentence => new ChangeFinding(kind, "", sentence));

    /// <summary>Returns one line for people. It names the kind if <c>--accept</c> takes that.</summary>
    public string Describe()
    {
        var text = string.Join("; ", Remedies.Prepend(Problem));
        return Weight == FindingWeight.Risk ? $"{text} (risk: {Kind.Name})" : text;
    }

    /// <param name="way">Says how the author accepts the finding, such as "add --accept 0a1b2c3d".</param>
    public string Describe(string way) => $"{Describe()}; to go on anyway, {way}";

    public Risk ToRisk() => new Risk
    {
        Id = Id, Kind = Kind.Reported, Stack = Stack, Service = Service, Data = Subject, Problem = Problem,
        Remedy = string.Join("; ", Remedies),
    };
}
