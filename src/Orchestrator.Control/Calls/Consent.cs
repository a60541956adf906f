using Orchestrator.Model;
using Orchestrator.Model.Checks;

namespace Orchestrator.Control.Calls;

/// <summary>The risks that the author of a change accepts.</summary>
internal sealed record Consent(IReadOnlyCollection<string> Ids)
{
    public static Consent None { get; } = new Consent([]);

    public ChangeFacts Facts { get; init; } = ChangeFacts.None;

    /// <summary>Accepts further risks without their ids.</summary>
    public Func<Risk, bool> Covers { get; init; } = _ => false;

    /// <summary>The command that takes --accept, if the author cannot add it to the present one.</summary>
    public string Command { get; init; } = "";

    public bool Accepts(Risk risk) => Ids.Contains(risk.Id) || Covers(risk);

    public string Describe(Risk risk) => risk.Describe(Command.Length == 0 ? $"add --accept {risk.Id}"
        : $"run {Command} --accept {string.Join(',', Ids.Union([risk.Id]))}");
}
