using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;

namespace Orchestrator.Control.Calls;

/// <summary>The findings that the author of a change accepts.</summary>
/// <param name="Accepted">Ids of findings, and names of their kinds. Those that the change lacks do no harm.</param>
internal sealed record Consent(IReadOnlyCollection<string> Accepted)
{
    public static Consent None { get; } = new Consent([]);

    public ChangeFacts Facts { get; init; } = ChangeFacts.None;

    /// <summary>The command that takes --accept, if the author cannot add it to the present one.</summary>
    public string Command { get; init; } = "";

    public bool Accepts(ChangeFinding finding) => HasSeen(finding) || finding.Kind.IsNamedIn(Accepted);

    public bool HasSeen(ChangeFinding finding) => finding.Id.Length > 0 && Accepted.Contains(finding.Id);

    public bool IsLackingFor(ChangeFinding finding) => finding.Weight == FindingWeight.Risk && !Accepts(finding);

    public string Describe(ChangeFinding finding) => finding.Describe(Command.Length == 0
        ? $"add --accept {finding.Id}" : $"run {Command} --accept {string.Join(',', Accepted.Union([finding.Id]))}");
}
