using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Alerts;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Completion;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Forwarding;
using Orchestrator.Cli.Images;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Upgrading;
using Orchestrator.Cli.Users;
using Orchestrator.Cli.Volumes;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Calls;

/// <summary>Reads the command line and runs its command. It turns every expected failure into one line and an exit
/// code.</summary>
/// <param name="streams">The streams of this program.</param>
/// <param name="connect">Connects to the cluster whose context file has the given path. Null means the default
/// context.</param>
/// <param name="connectEngine">Connects to this machine's agent, or null to use its default socket.</param>
/// <param name="time">Measures how long commands wait. Null means the system's clock.</param>
internal sealed class Shell(
    Streams streams, Func<string?, CallInvoker> connect, Func<CallInvoker>? connectEngine = null,
    TimeProvider? time = null)
{
    private readonly Option<string?> _context = new("--context")
    {
        Description = "name of a saved cluster, or a file with its servers and a certificate "
            + $"[${AdminContext.EnvironmentVariable}, else that of `orc context use`, else {AdminContext.DefaultPath}]",
        HelpName = "NAME|FILE",
        Recursive = true,
    };

    private readonly Option<string> _output = new("--output", "-o")
    {
        Description = "table for people, json for scripts",
        HelpName = "table|json",
        DefaultValueFactory = _ => "table",
        Recursive = true,
    };

    public async Task<int> RunAsync(string[] arguments)
    {
        try
        {
            return await ParseAndRunAsync(arguments);
        }
        catch (IOException e) when (IsBrokenPipe(e))
        {
            return ExitCode.OutputClosed;
        }
    }

    private async Task<int> ParseAndRunAsync(string[] arguments)
    {
        if (arguments is [CompletionCommand.Question, .. var words])
            return await CompleteAsync(words);
        var parse = CommandWords.Parse(Build(arguments.FirstOrDefault()), arguments is [] ? ["--help"] : arguments);
        if (parse.Errors.Count > 0)
        {
            // Print only one error. For an unknown command, the parser first reports that a command is missing, and
            // only its last error names the unknown word.
            var error = parse.UnmatchedTokens.Count > 0 ? parse.Errors[^1] : parse.Errors[0];
            var message = CommandWords.FindUnknownOption(parse) is { } option
                ? $"Unrecognized command or argument '{option}'." : error.Message;
            await streams.Error.WriteLineAsync($"orc: {Text.OneLine(message)} (try: {Path(parse)} --help)");
            return ExitCode.Usage;
        }
        return await parse.InvokeAsync(new InvocationConfiguration
        {
            Output = streams.Out,
            Error = streams.Error,
            EnableDefaultExceptionHandler = false,
            // Signals must not end commands that are attached to a container, because such commands forward the signals
            // to it.
            ProcessTerminationTimeout = Foreground.Owns(parse) ? null : TimeSpan.FromSeconds(5),
        });
    }

    private async Task<int> CompleteAsync(string[] words)
    {
        var root = Build(words.Length > 1 ? words[0] : null);
        var context = words.SkipLast(1).SkipWhile(word => word != _context.Name).ElementAtOrDefault(1);
        using var session = new Session(
            streams, () => connect(context), json: false, context, connectEngine, time ?? TimeProvider.System);
        foreach (var word in await new Completions(session).FindAsync(root, words))
            await streams.Out.WriteLineAsync(word);
        return ExitCode.Done;
    }

    /// <summary>Sets the code that the command runs. It gets a session that is closed afterwards.</summary>
    /// <param name="asksForJson">Reads the option <c>--output</c> of a command that has its own.</param>
    public Command On(
        Command command, Func<Session, ParseResult, CancellationToken, Task<int>> run,
        Func<ParseResult, bool>? asksForJson = null)
    {
        command.SetAction(async (parse, cancellation) =>
        {
            var json = parse.GetValue(_output) == "json" || asksForJson?.Invoke(parse) == true;
            using var session = new Session(
                streams, () => connect(parse.GetValue(_context)), json,
                parse.GetValue(_context), connectEngine, time ?? TimeProvider.System);
            return await GuardedAsync(() => run(session, parse, cancellation), cancellation);
        });
        return command;
    }

    // Creating all commands takes a large part of the time of a short one. So only the named one is created, if the
    // first argument is its name.
    private RootCommand Build(string? first)
    {
        _output.AcceptOnlyFromAmong("table", "json");
        var root = new RootCommand(
            $"Runs and watches stacks on an Orchestrator cluster, and containers on this machine.\n\n{ExitCode.Help}")
        {
            _context, _output,
        };
        var groups = Groups();
        IEnumerable<Command> commands = groups.FirstOrDefault(g => g.Name == first).Create is { } named ? [named(this)]
            :
            [
                .. groups.Select(g => g.Create(this)), .. ContainerCommands.Verbs(this, withReplicas: true),
                .. LocalImageCommands.Verbs(this), .. LoginCommands.All(this),
            ];
        foreach (var command in commands)
            root.Add(command);
        return root;
    }

    private static (string Name, Func<Shell, Command> Create)[] Groups() =>
    [
        ("apply", ApplyCommand.Create),
        ("plan", PlanCommand.Create),
        ("compose", ComposeCommands.Create),
        ("ps", PsCommand.Create),
        ("why", WhyCommand.Create),
        ("logs", LogsCommand.Create),
        ("exec", ExecCommand.Create),
        ("port-forward", PortForwardCommand.Create),
        ("service", ServiceCommands.Create),
        ("rollout", RolloutCommands.Create),
        ("stack", StackCommands.Create),
        ("node", NodeCommands.Create),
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
        ("completion", CompletionCommand.Create),
        ("version", VersionCommand.Create),
    ];

    private async Task<int> GuardedAsync(Func<Task<int>> run, CancellationToken cancellation)
    {
        try
        {
            return await run();
        }
        catch (RefusedException e)
        {
            return Say(e.Message, e.ExitCode);
        }
        catch (Exception e) when (cancellation.IsCancellationRequested && e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled })
        {
            return ExitCode.Interrupted;
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            return Say($"no server could be reached: {e.Status.DebugException?.GetBaseException().Message ?? e.Status.Detail}", ExitCode.Unreachable);
        }
        catch (RpcException e) when (Session.IsUnknownMethod(e))
        {
            return Say(
                "this command needs a newer release on the other side; upgrade the servers and the agent of this "
                + "machine (`orc cluster info` and `orc node ls` show their versions)",
                ExitCode.Failed);
        }
        catch (RpcException e)
        {
            return Say(e.Status.Detail.Length > 0 ? e.Status.Detail : e.StatusCode.ToString(), ExitCode.Failed);
        }
        catch (Exception e) when (!IsBrokenPipe(e) && e is (IOException or UnauthorizedAccessException or InvalidDataException))
        {
            return Say(e.Message, ExitCode.Failed);
        }
    }

    // Returns whether the program that reads the output has ended (EPIPE, 32), as in `orc logs -f web | head -1`. The
    // command then ends without a message, as other programs do.
    private static bool IsBrokenPipe(Exception e) => e is IOException { HResult: 32 };

    private int Say(string message, int exitCode)
    {
        foreach (var line in message.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            streams.Error.WriteLine($"orc: {line}");
        return exitCode;
    }

    private static string Path(ParseResult parse)
    {
        var names = new List<string>();
        for (var result = parse.CommandResult; result is not null; result = result.Parent as System.CommandLine.Parsing.CommandResult)
            names.Insert(0, result.Parent is null ? "orc" : result.Command.Name);
        return string.Join(' ', names);
    }
}
