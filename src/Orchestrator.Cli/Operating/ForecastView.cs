using System.Text;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Planning;

namespace Orchestrator.Cli.Operating;

/// <summary>Prints a forecast. The worst fates and the answer come last, because the eye is there.</summary>
internal static class ForecastView
{
    private const int NamesShown = 5;

    /// <param name="occasion">The words before the machines in the last line, such as "Without".</param>
    public static void Show(Session session, Forecast forecast, string occasion) =>
        session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(forecast)) : Describe(forecast, occasion));

    private static string Describe(Forecast forecast, string occasion)
    {
        var text = new StringBuilder();
        var width = forecast.Services.Select(fate => fate.Service.Length).DefaultIfEmpty().Max();
        foreach (var fate in forecast.Services.OrderBy(fate => fate.Fate))
        {
            var reason = fate.Reason.Length > 0 ? $": {fate.Reason}" : "";
            Add(text, $"{fate.Service.PadRight(width)}  ", Describe(fate) + reason, fate.Remedy);
        }
        foreach (var concern in forecast.Concerns)
            Add(text, $"{concern.Subject}: ", concern.Problem, concern.Remedy);
        var answer = Text.OneLine($"{occasion} {List(forecast.Machines)}, {forecast.Summary}.");
        return text.Append(text.Length > 0 ? "\n" : "").Append(answer).Append('\n').ToString();
    }

    private static void Add(StringBuilder text, string head, string line, string remedy)
    {
        text.Append(head).Append(Text.OneLine(line)).Append('\n');
        if (remedy.Length > 0)
            text.Append(' ', head.Length).Append("→ ").Append(Text.OneLine(remedy)).Append('\n');
    }

    private static string Describe(ServiceFate fate) => fate switch
    {
        { Fate: Fate.Moves } => $"moves to {List(fate.Nodes)}",
        { Fate: Fate.FailsOver } => $"fails over to {List(fate.Nodes)}",
        { Fate: not Fate.Waits } => "stays",
        { Idle: true } => "waits at its next start",
        { Remaining: 0 } => "waits",
        _ => fate.LosesReplicas() ? $"waits with {fate.Replicas - fate.Remaining} of {fate.Replicas} replicas"
            : "waits on its node",
    };

    public static string List(IReadOnlyList<string> names) => string.Join(", ", names.Take(NamesShown))
        + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");
}
