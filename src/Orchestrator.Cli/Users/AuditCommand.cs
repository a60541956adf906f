using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Users;

/// <summary>Implements <c>orc audit</c>.</summary>
internal static class AuditCommand
{
    public static Command Create(Shell shell)
    {
        var (stack, user) =
            (Flag.Text("--stack", "STACK", "only this stack"), Flag.Text("--user", "NAME", "only this user"));
        var since = LogOptionSet.Time("--since", "only records since a time, or since a duration ago");
        var until = LogOptionSet.Time("--until", "only records until a time, or until a duration ago");
        var after = Flag.Number("--after", "only records with a higher number");
        var command = new Command("audit", "Show changes, shells and refused calls; -o json prints one line for each")
        {
            stack, since, until, user, after,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new ListAuditRequest
            {
                Stack = parse.GetValue(stack) ?? "", User = parse.GetValue(user) ?? "",
                SinceMs = parse.GetValue(since), UntilMs = parse.GetValue(until),
                After = ulong.CreateSaturating(parse.GetValue(after) ?? 0),
            };
            var records = (await session.Accounts.ListAuditAsync(request, cancellationToken: stop)).Records;
            session.Out.Write(session.Json ? string.Concat(records.Select(JsonOutput.Line)) : Render(records));
            return ExitCode.Done;
        });
    }

    private static string Render(IEnumerable<AuditRecord> records)
    {
        var table = new Table("TIME", "USER", "FROM", "STACK", "RESULT", "ACTION");
        foreach (var record in records)
            table.Add(
                $"{DateTimeOffset.FromUnixTimeMilliseconds(record.AtMs):u}", record.User.Length > 0 ? record.User : "-",
                record.Address, record.Stack,
                $"{record.Outcome}{(record.Repeats > 0 ? $" {record.Repeats + 1} times" : "")}".ToLowerInvariant(),
                (record.Reason.Length > 0 ? $"{record.Action}: {record.Reason}" : record.Action)
                    + (record.Origin is { } origin ? $" ({GitRuns.Describe(origin.Commit)})" : ""));
        return table.Render(0);
    }
}
