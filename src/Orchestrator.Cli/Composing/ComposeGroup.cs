using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Compose;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose</c>, which has the verbs and flags of Docker Compose.</summary>
internal static class ComposeGroup
{
    private const string AllResources = "--all-resources", DryRun = "--dry-run";

    public static Command Create(Shell shell)
    {
        var group = new Command("compose", "Do on the cluster what `docker compose` does on one machine")
        {
            UpCommand.Up(shell), DownCommand.Create(shell), PullCommand.Create(shell),
            ComposeBuildCommand.Create(shell),
            PushCommand.Create(shell), RunCommand.Create(shell), ReplicaCommands.Exec(shell), ProjectLogs.Create(shell),
            ListCommand.Create(shell), SwitchCommands.Stop(shell), SwitchCommands.Start(shell),
            SwitchCommands.Restart(shell), KillCommand.Create(shell), UpCommand.Scale(shell), WaitCommand.Create(shell),
            RemoveCommand.Create(shell), ReplicaCommands.Copy(shell), ReplicaCommands.Top(shell),
            ReplicaCommands.Port(shell), ProjectLists.Projects(shell), ProjectLists.Images(shell),
            ProjectLists.Volumes(shell), ProjectLists.Stats(shell), ProjectEvents.Create(shell),
            UpCommand.Create(shell), ConfigCommand.Create(shell), Schema(shell), Version(shell),
        };
        new ComposeOptions().AddTo(group);
        // The program prints no colours, and builds one image at a time.
        HiddenFlags.Accept(
            group, "--ansi=", "--no-ansi", "--parallel=", "--compatibility", "--progress=", AllResources);
        foreach (var verb in group.Subcommands.Where(verb => verb.Options.All(option => option.Name != DryRun)))
            if (verb.Name is "run" or "exec" or "cp" or "wait" or "config")
                HiddenFlags.Refuse(
                    verb, "this verb has no dry run; `orc compose --dry-run up` shows the changes", DryRun);
            else
                HiddenFlags.Accept(verb, DryRun);
        // Scripts call the command without a verb to find out whether it exists.
        group.SetAction(parse => new HelpAction().Invoke(parse));
        return group;
    }

    /// <summary>Returns whether the command also means the volumes that no active service mounts.</summary>
    public static bool HasAllResources(ParseResult parse) => (parse.CommandResult.Parent as CommandResult)?.Children
        .OfType<OptionResult>().Any(flag => flag.Option.Name == AllResources && flag.GetValueOrDefault<bool>()) == true;

    private static Command Schema(Shell shell) => shell.On(
        new Command("schema", "Print the JSON schema of compose files, for editors"), (session, _, _) =>
        {
            session.Out.Write(ComposeSchema.Read());
            return Task.FromResult(ExitCode.Done);
        });

    private static Command Version(Shell shell)
    {
        var brief = Flag.Switch("--short", "print only the number");
        var format = Flag.Text("--format", "pretty|json", "the format [pretty]", "-f");
        format.AcceptOnlyFromAmong("pretty", "json");
        var command = new Command("version", "Show the version of this program") { brief, format };
        return shell.On(command, (session, parse, _) =>
        {
            var json = new JsonObject { ["version"] = Release.Version };
            session.Out.Write(session.Json ? JsonOutput.Text(json)
                : parse.GetValue(brief) ? $"{Release.Version}\n" : $"orc compose version {Release.Version}\n");
            return Task.FromResult(ExitCode.Done);
        }, parse => parse.GetValue(format) == "json");
    }
}
