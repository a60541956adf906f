using System.CommandLine;
using System.CommandLine.Help;
using Orchestrator.Cli.Alerts;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Completion;
using Orchestrator.Cli.Composing;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Daily;
using Orchestrator.Cli.Forwarding;
using Orchestrator.Cli.Images;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Migrating.Hosting;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Sources;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Upgrading;
using Orchestrator.Cli.Users;
using Orchestrator.Cli.Volumes;

namespace Orchestrator.Cli.Hosting;

/// <summary>Lists the commands of all subjects, reads the command line, and runs its command.</summary>
internal static class CommandTree
{
    public static async Task<int> RunAsync(this Shell shell, string[] arguments)
    {
        try
        {
            return await ParseAndRunAsync(shell, arguments);
        }
        catch (IOException e) when (Shell.IsBrokenPipe(e))
        {
            return ExitCode.OutputClosed;
        }
    }

    private static async Task<int> ParseAndRunAsync(Shell shell, string[] arguments)
    {
        if (arguments is [CompletionCommand.Question, .. var words])
            return await CompleteAsync(shell, words);
        var listsAll = arguments is ["help", "--all" or "-a"];
        if (arguments is ["help", .. var subject] && (listsAll || !subject.Any(word => word.StartsWith('-'))))
            arguments = listsAll ? ["--help"] : [.. subject, "--help"];
        arguments = ComposeLines.Reorder(arguments);
        var root = Build(shell, FirstWord(shell, arguments));
        var (parse, unknownFlag) = CommandWords.Parse(root, arguments is [] ? ["--help"] : arguments);
        if (parse.Action is HelpAction && parse.Errors.Count == 0)
            return ShowHelp(shell, parse, listsAll);
        if (unknownFlag is not null || parse.Errors.Count > 0)
            return Refuse(shell, arguments, parse, unknownFlag);
        // These verbs know only the containers and images of this machine.
        if (Path(parse) is "orc run" or "orc create" or "orc start" or "orc stop" or "orc rm" or "orc pull"
            or "orc build"
            or "orc top")
            shell.FindMeant = () => ComposeLines.FindMeant(shell, arguments) ?? OtherWords.FindMeant(arguments);
        return await parse.InvokeAsync(new InvocationConfiguration
        {
            Output = shell.Streams.Out,
            Error = shell.Streams.Error,
            EnableDefaultExceptionHandler = false,
            // Signals must not end commands that are attached to a container, because such commands forward the signals
            // to it.
            ProcessTerminationTimeout = Foreground.Owns(parse) ? null : TimeSpan.FromSeconds(5),
        });
    }

    private static int Refuse(Shell shell, string[] arguments, ParseResult parse, string? unknownFlag)
    {
        // Print only one error. For an unknown command, the parser first reports that a command is missing, and only
        // its last error names the unknown word.
        var message = unknownFlag is not null ? $"Unrecognized command or argument '{unknownFlag}'."
            : (parse.UnmatchedTokens.Count > 0 ? parse.Errors[^1] : parse.Errors[0]).Message;
        var known = parse.CommandResult.Command;
        var word = known.Subcommands.Count > 0 && parse.UnmatchedTokens is [var first, ..] ? first : null;
        var choices = word is null ? [] : OtherWords.FindChoices(known, Path(parse), word);
        if (choices.Count > 0)
            message = $"Unrecognized command or argument '{word}'.";
        if (Path(parse) == "orc compose" && ComposeLines.FindRefusal(word ?? "") is { } reason)
            (message, choices) = ($"{word}: {reason}.", []);
        if (ComposeLines.FindMeant(shell, arguments) is { } meant)
            choices = [meant];
        shell.Streams.Error.WriteLine(
            MessageLayout.WithChoices($"orc: {Text.OneLine(message)} (try: {Path(parse)} --help)", choices));
        return parse.Errors.Count == 0 && MakesContainer(known) ? ExitCode.NotMade : ExitCode.Usage;
    }

    // Scripts tell a refused flag from the container's own exit code, as with Docker.
    private static bool MakesContainer(Command command) =>
        command is { Name: "run" or "create", Arguments: [{ CaptureRemainingTokens: true }] };

    private static int ShowHelp(Shell shell, ParseResult parse, bool listsAll)
    {
        var command = parse.CommandResult.Command;
        if (command is RootCommand && !listsAll)
        {
            shell.Streams.Out.Write(HelpText.WriteFirstPage(command));
            return ExitCode.Done;
        }
        HelpText.HideRawDefaults(command);
        var exitCode = parse.Invoke(
            new InvocationConfiguration { Output = shell.Streams.Out, EnableDefaultExceptionHandler = false });
        shell.Streams.Out.Write(HelpText.WriteExamples(Path(parse)["orc".Length..].Trim()));
        return exitCode;
    }

    private static Command CreateNode(Shell shell)
    {
        var group = NodeCommands.Create(shell);
        group.Add(PsCommand.CreateFor(shell, "NODE"));
        return group;
    }

    // The command is only for the help and for completion, because its words are read before the parser runs.
    private static Command CreateHelp() => new Command("help", "Show the help of a command")
    {
        new Argument<string[]>("COMMAND") { Description = "the words of a command", Arity = ArgumentArity.ZeroOrMore },
        Flag.Switch("--all", "list all commands", "-a"),
    };

    private static string? FirstWord(Shell shell, string[] arguments) =>
        arguments.ElementAtOrDefault(arguments.FirstOrDefault() == shell.Context.Name ? 2 : 0);

    private static async Task<int> CompleteAsync(Shell shell, string[] words)
    {
        var root = Build(shell, words.Length > 1 ? words[0] : null);
        var context = words.SkipLast(1).SkipWhile(word => word != shell.Context.Name).ElementAtOrDefault(1);
        using var session = shell.OpenSession(context, json: false);
        foreach (var word in await new Completions(session).FindAsync(root, words))
            await shell.Streams.Out.WriteLineAsync(word);
        return ExitCode.Done;
    }

    // Creating all commands takes a large part of the time of a short one. So only the named one is created, if the
    // first argument is its name.
    public static RootCommand Build(Shell shell, string? first)
    {
        shell.Output.AcceptOnlyFromAmong("table", "json");
        shell.Project = new ProjectView();
        var root = new RootCommand(
            $"Runs and watches stacks on an Orchestrator cluster, and containers on this machine.\n\n{ExitCode.Help}")
        {
            shell.Context, shell.Output,
        };
        var groups = Groups();
        IEnumerable<Command> commands = groups.FirstOrDefault(g => g.Name == first).Create is { } named ? [named(shell)]
            :
            [
                .. groups.Select(g => g.Create(shell)), .. ContainerCommands.Verbs(shell, withReplicas: true),
                .. LocalImageCommands.Verbs(shell), .. LoginCommands.All(shell),
            ];
        foreach (var command in commands)
            root.Add(command);
        return root;
    }

    private static (string Name, Func<Shell, Command> Create)[] Groups() =>
    [
        ("apply", ApplyCommand.Create),
        ("status", StatusCommand.Create),
        ("plan", PlanCommand.Create),
        ("compose", ComposeGroup.Create),
        ("up", UpCommand.Up),
        ("down", DownCommand.Create),
        ("ps", PsCommand.Create),
        ("why", WhyCommand.Create),
        ("logs", LogsCommand.Create),
        ("exec", ExecCommand.Create),
        ("debug", DebugCommand.Create),
        ("restart", RestartCommand.Create),
        ("scale", ScaleCommand.Create),
        ("rollback", RollbackCommand.Create),
        ("inspect", InspectCommand.Create),
        ("events", ClusterEventsCommand.Create),
        ("port-forward", PortForwardCommand.Create),
        ("service", ServiceCommands.Create),
        ("rollout", RolloutCommands.Create),
        ("stack", StackCommands.Create),
        ("preview", PreviewCommands.Create),
        ("git", SourceCommands.Create),
        ("node", CreateNode),
        ("network", NetworkCommands.Create),
        ("endpoint", EndpointCommands.Create),
        ("secret", shell => SecretCommands.Create(shell, Model.SecretKind.Secret)),
        ("config", shell => SecretCommands.Create(shell, Model.SecretKind.Config)),
        ("cluster", ClusterCommands.Create),
        ("context", SavedContextCommands.Create),
        ("auth", AuthCommands.Create),
        ("user", UserCommands.Create),
        ("token", AccessTokenCommands.Create),
        ("audit", AuditCommand.Create),
        ("api", HttpApiCommands.Create),
        ("dashboard", DashboardCommand.Create),
        ("alert", AlertCommands.Create),
        ("registry", RegistryCommands.Create),
        ("image", ImageCommands.Create),
        ("build", BuildCommand.Create),
        ("builder", BuilderCommands.Create),
        ("container", ContainerCommands.Create),
        ("checkpoint", CheckpointCommands.Create),
        ("volume", VolumeCommands.Create),
        ("system", SystemCommands.Create),
        ("doctor", DoctorCommand.Create),
        ("upgrade", UpgradeCommand.Create),
        ("migrate", MigrateCommand.Create),
        ("completion", CompletionCommand.Create),
        ("version", VersionCommand.Create),
        ("help", _ => CreateHelp()),
    ];

    private static string Path(ParseResult parse)
    {
        var names = new List<string>();
        for (var result = parse.CommandResult; result is not null; result = result.Parent as System.CommandLine.Parsing.CommandResult)
            names.Insert(0, result.Parent is null ? "orc" : result.Command.Name);
        return string.Join(' ', names);
    }
}
