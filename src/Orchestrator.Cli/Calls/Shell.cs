using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Loading;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Calls;

/// <summary>Gives each command its session. It turns every expected failure into a message and an exit code.
/// </summary>
/// <param name="streams">The streams of this program.</param>
/// <param name="connect">Connects to the cluster whose context file has the given path. Null means the default
/// context.</param>
/// <param name="connectEngine">Connects to this machine's agent, or null to use its default socket.</param>
/// <param name="time">Measures how long commands wait. Null means the system's clock.</param>
internal sealed class Shell(
    Streams streams, Func<string?, CallInvoker> connect, Func<CallInvoker>? connectEngine = null,
    TimeProvider? time = null)
{
    public Streams Streams => streams;

    /// <inheritdoc cref="Session.LoadSource"/>
    public Func<Func<string>, ComposeResult>? LoadSource { get; init; }

    /// <inheritdoc cref="Session.CheckSource"/>
    public Action<ComposeResult>? CheckSource { get; init; }

    /// <inheritdoc cref="Session.FindDecrypted"/>
    public Func<string, IReadOnlySet<string>>? FindDecrypted { get; init; }

    /// <inheritdoc cref="Session.Directory"/>
    public string? Directory { get; init; }

    /// <summary>Returns the command that the user has probably meant, or null. It is asked after a refusal.</summary>
    public Func<(string Purpose, string Command)?> FindMeant { get; set; } = () => null;

    /// <summary>Gives the commands for containers what they need of the directory's project.</summary>
    public IProjectView? Project { get; set; }

    public Option<string?> Context { get; } = new Option<string?>("--context")
    {
        Description = "name of a saved cluster, or a file with its servers and a certificate "
            + $"[${AdminContext.EnvironmentVariable}, else that of `orc context use`, else {AdminContext.DefaultPath}]",
        HelpName = "NAME|FILE",
        Recursive = true,
    };

    public Option<string> Output { get; } = new Option<string>("--output", "-o")
    {
        Description = "table for people, json for scripts",
        HelpName = "table|json",
        DefaultValueFactory = _ => "table",
        Recursive = true,
    };

    /// <summary>Sets the code that the command runs. It gets a session that is closed afterwards.</summary>
    /// <param name="asksForJson">Reads the option <c>--output</c> of a command that has its own.</param>
    public Command On(
        Command command, Func<Session, ParseResult, CancellationToken, Task<int>> run,
        Func<ParseResult, bool>? asksForJson = null)
    {
        command.SetAction(async (parse, cancellation) =>
        {
            var json = parse.GetValue(Output) == "json" || asksForJson?.Invoke(parse) == true;
            using var session = OpenSession(parse.GetValue(Context), json);
            var exitCode = await GuardedAsync(() => run(session, parse, cancellation), cancellation);
            // Some commands print their errors by themselves. The exit code of a run may be its program's.
            if (exitCode == ExitCode.Failed && command.Name != "run" && FindMeant() is { } meant)
                streams.Error.WriteLine(MessageLayout.WithChoices("", meant).TrimStart('\n'));
            if (session.IsDrill)
                streams.Error.WriteLine("note: this cluster is a drill");
            await ContextRenewal.FollowAsync(session, cancellation);
            return exitCode;
        });
        return command;
    }

    public Session OpenSession(string? context, bool json) =>
        new Session(streams, () => connect(context), json, context, connectEngine, time ?? TimeProvider.System)
        {
            LoadSource = LoadSource, CheckSource = CheckSource, FindDecrypted = FindDecrypted, Directory = Directory,
        };

    private async Task<int> GuardedAsync(Func<Task<int>> run, CancellationToken cancellation)
    {
        try
        {
            return await run();
        }
        catch (RefusedException e)
        {
            return Say(WithAdvice(e.Message), e.ExitCode);
        }
        catch (Exception e) when (cancellation.IsCancellationRequested && e is OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled })
        {
            return ExitCode.Interrupted;
        }
        catch (RpcException e) when (CallFailures.HasUnknownResult(e))
        {
            return Say($"{e.Status.Detail}; look at the result before you repeat the command", ExitCode.Unreachable);
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            return Say($"no server could be reached: {CallFailures.Describe(e)}", ExitCode.Unreachable);
        }
        catch (RpcException e) when (CallFailures.IsUnknownMethod(e))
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
    public static bool IsBrokenPipe(Exception e) => e is IOException { HResult: 32 };

    // The command that works comes before all other choices, and is named only once.
    private string WithAdvice(string message)
    {
        if (FindMeant() is not { } meant)
            return message;
        FindMeant = () => null;
        var choices = message.IndexOf("\n  to ", StringComparison.Ordinal) is >= 0 and var at ? at : message.Length;
        return MessageLayout.WithChoices(message[..choices], meant) + message[choices..];
    }

    private int Say(string message, int exitCode)
    {
        streams.Failed(message);
        foreach (var line in MessageLayout.Lines("orc: ", message, streams.WidthOfMessages))
            streams.Error.WriteLine(line);
        return exitCode;
    }
}
