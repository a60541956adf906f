using System.CommandLine;
using System.CommandLine.Help;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose</c>, which has the verbs and flags of Docker Compose.</summary>
internal static class ComposeGroup
{
    public static Command Create(Shell shell)
    {
        var group = new Command("compose", "Do on the cluster what `docker compose` does on one machine")
        {
            UpCommand.Up(shell), DownCommand.Create(shell), PullCommand.Create(shell), Build(shell),
            RunCommand.Create(shell), ReplicaCommands.Exec(shell), ProjectLogs.Create(shell), ListCommand.Create(shell),
            SwitchCommands.Stop(shell), SwitchCommands.Start(shell), SwitchCommands.Restart(shell),
            RemoveCommand.Create(shell), ReplicaCommands.Copy(shell), ReplicaCommands.Top(shell),
            UpCommand.Create(shell), ComposeCommands.Config(shell), ComposeCommands.Schema(shell), Version(shell),
        };
        new ComposeOptions().AddTo(group);
        HiddenFlags.Accept(group, "--ansi=", "--no-ansi", "--parallel=", "--compatibility", "--progress=");
        // Scripts call the command without a verb to find out whether it exists.
        group.SetAction(parse => new HelpAction().Invoke(parse));
        return group;
    }

    private static Command Build(Shell shell)
    {
        var command = ComposeBuildCommand.Create(shell);
        HiddenFlags.Accept(command, "--parallel", "--force-rm", "--compress", "--with-dependencies");
        return command;
    }

    private static Command Version(Shell shell)
    {
        var brief = Flag.Switch("--short", "print only the number");
        var command = new Command("version", "Show the version of this program") { brief };
        return shell.On(command, (session, parse, _) =>
        {
            var json = new JsonObject { ["version"] = Release.Version };
            session.Out.Write(session.Json ? JsonOutput.Text(json)
                : parse.GetValue(brief) ? $"{Release.Version}\n" : $"orc compose version {Release.Version}\n");
            return Task.FromResult(ExitCode.Done);
        });
    }
}
