using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;

namespace Orchestrator.Cli.Alerts;

/// <summary>Implements <c>orc alert</c>.</summary>
internal static class AlertCommands
{
    private const long HourMs = 3_600_000;

    public static Command Create(Shell shell) => new("alert", "Show problems, and choose who is told of them")
    {
        List(shell), Silence(shell), ChannelCommands.Create(shell), ChannelCommands.Test(shell),
    };

    private static Command List(Shell shell) =>
        shell.OnList(new("ls", "List problems and silences"), async (session, _, stop) =>
    {
        var book = await session.Alerting.ListAlertsAsync(new(), cancellationToken: stop);
        if (session.Listing is { IsForScripts: true } or { Filters.Count: > 0 })
            return session.Show(() => JsonOutput.Of(book), () => TableOf(book.Alerts));
        var alerts = book.Alerts.Select(alert => $"{Text.OneLine(AlertRules.Describe(alert.Finding))}\n"
            + $"  {(alert.Finding.Outage ? "outage" : "warning")} for {Text.Age(alert.SinceMs, session.Time)}"
            + $"{(alert.CausedBy.Length > 0 ? $", after the loss of {alert.CausedBy}" : "")}{StateOf(alert)}\n"
            + $"  remedy: {Text.OneLine(alert.Finding.Remedy)}");
        return session.Say(
            book, string.Join('\n', alerts.DefaultIfEmpty("no problems").Concat(book.Silences.Select(Describe))));
    });

    private static Table TableOf(IEnumerable<Alert> alerts)
    {
        var table = new Table("PROBLEM", "LEVEL", "REMEDY");
        foreach (var finding in alerts.Select(alert => alert.Finding))
            table.Add(AlertRules.Describe(finding), finding.Outage ? "outage" : "warning", finding.Remedy);
        return table;
    }

    private static Command Silence(Shell shell)
    {
        var target = new Argument<string?>("STACK[/SERVICE]")
        {
            Arity = ArgumentArity.ZeroOrOne, Description = "without it and --machine, all alerts are meant",
        };
        var machine = Flag.Text("--machine", "HOST", "the alerts of this machine");
        var lasts = Flag.Milliseconds("--for", "the length of the silence; 0s ends it [1h]");
        var command = new Command("silence", "Send no new alerts for a while") { target, machine, lasts };
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = $"{parse.GetValue(target)}/".Split('/');
            var silence =
                new AlertSilence { Stack = names[0], Service = names[1], Machine = parse.GetValue(machine) ?? "" };
            var set = await session.Alerting.SetSilenceAsync(
                new() { Silence = silence, LastsMs = parse.GetValue(lasts) ?? HourMs }, cancellationToken: stop);
            return session.Say(set, set.UntilMs > 0 ? Describe(set) : "the silence has ended");
        });
    }

    private static string Describe(AlertSilence silence) =>
        $"{silence.User} has silenced {AlertRules.Describe(silence)} until {Times.Of(silence.UntilMs)}";

    private static string StateOf(Alert alert) => alert switch
    {
        { Told.Count: > 0 } => $", sent to {string.Join(", ", alert.Told)}",
        { Silenced: true } => ", silenced",
        _ => "",
    };
}
