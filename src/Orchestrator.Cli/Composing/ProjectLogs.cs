using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose logs</c>.</summary>
internal static class ProjectLogs
{
    public static Command Create(Shell shell)
    {
        var (services, options) = (ServiceChoice.Argument("only these services [all]"), new LogOptionSet());
        var bare = Flag.Switch("--no-log-prefix", "do not show the name of the replica before each line");
        var command = new Command("logs", "Show the logs of this project, also of stopped services") { services, bare };
        options.AddTo(command);
        HiddenFlags.Accept(command, "--no-color");
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var lines = new LogLines(session, parse.GetValue(options.Timestamps), prefix: !parse.GetValue(bare))
            {
                UntilMs = parse.GetValue(options.Until), AsJson = session.Json, JoinsStreams = true,
            };
            var requests = project.Find(names).ToLookup(service => service.Stopped, service => new LogsRequest
            {
                Service = service.Id, Follow = parse.GetValue(options.Follow), Tail = parse.GetValue(options.Tail),
                SinceMs = parse.GetValue(options.Since),
            });
            foreach (var request in requests[true].Where(each => each.Tail != 0))
                await ShowKeptAsync(session, request, lines, stop);
            return !requests[false].Any() ? ExitCode.Done
                : parse.GetValue(options.Follow)
                ? await LogsCommand.FollowAllAsync(session, [.. requests[false]], lines, stop)
                : await MergedLogs.ShowAsync(session, [.. requests[false]], lines, stop);
        });
    }

    // A stopped service has no replicas, but the nodes keep their logs.
    private static async Task ShowKeptAsync(Session session, LogsRequest asked, LogLines lines, CancellationToken stop)
    {
        var search = new SearchLogsRequest
        {
            Source = asked.Service, SinceMs = asked.SinceMs, UntilMs = lines.UntilMs,
            Limit = asked.Tail < 0 ? NewestLines.Most : Math.Min(asked.Tail, NewestLines.Most),
        };
        var found = await new Histories.HistoriesClient(session.Servers)
            .SearchLogsAsync(search, cancellationToken: stop);
        foreach (var line in found.Lines)
            await lines.WriteAsync(line, stop);
        if (found.HasOlder && found.Lines.Count != asked.Tail)
            session.Warn(
                [$"{asked.Service}: these are the newest {found.Lines.Count} lines; --until shows older ones"]);
        session.Warn(found.Missed.Select(reason => $"lines may be missing: {reason}"));
    }
}
