using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose logs</c>.</summary>
internal static class ProjectLogs
{
    public static Command Create(Shell shell)
    {
        var (services, options) =
            (ServiceChoice.Argument("only these services [those of the files]"), new LogOptionSet());
        var bare = Flag.Switch("--no-log-prefix", "do not show the name of the replica before each line");
        var index = ReplicaCommands.Index();
        var command = new Command("logs", "Show the logs of this project, also of stopped services")
        {
            services, bare, index,
        };
        options.AddTo(command);
        HiddenFlags.Accept(command, "--no-color");
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            if (parse.GetValue(index) is not null && names is not [_])
                throw new RefusedException("--index needs exactly one service", ExitCode.Usage);
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var lines = new LogLines(session, parse.GetValue(options.Timestamps), prefix: !parse.GetValue(bare))
            {
                UntilMs = parse.GetValue(options.Until), AsJson = session.Json, JoinsStreams = true,
            };
            var requests = project.Chosen.Select(service => new LogsRequest
            {
                Service = service.Id + (parse.GetValue(index) is { } slot ? $".{slot}" : ""),
                Follow = parse.GetValue(options.Follow), Tail = parse.GetValue(options.Tail),
                SinceMs = parse.GetValue(options.Since),
            }).ToList();
            return parse.GetValue(options.Follow) ? await LogsCommand.FollowAllAsync(session, requests, lines, stop)
                : await MergedLogs.ShowAsync(session, requests, lines, stop);
        });
    }
}
