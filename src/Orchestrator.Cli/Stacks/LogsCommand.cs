using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Stacks;

internal static class LogsCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Creates <c>orc service logs</c>. The names before the lines have no ids anyway.</summary>
    public static Command CreateAsSwarm(Shell shell)
    {
        var command = Create(shell);
        command.Hidden = true;
        command.Options.Single(option => option.Name == "--no-prefix").Aliases.Add("--raw");
        HiddenFlags.Accept(command, "--no-task-ids", "--no-trunc", "--no-resolve");
        return command;
    }

    public static Command Create(Shell shell)
    {
        var source = new Argument<string[]>("SERVICE|STACK")
        {
            Description = "services, a stack, a container of this machine, or the id of a replica "
                + "[the stack of this directory's compose file]",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var options = new LogOptionSet();
        var bare = new Option<bool>("--no-prefix")
        {
            Description = "do not show the name of the replica before each line",
        };
        var command = new Command("logs", "Show the logs of a stack, a service or a container") { source, bare };
        options.AddTo(command);
        var search = new LogSearchOptions(options);
        search.AddTo(command);
        HiddenFlags.Accept(command, "--details");
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var names = parse.GetValue(source) ?? [];
            var lines = new LogLines(
                session, parse.GetValue(options.Timestamps) || search.WantsRequests(parse), !parse.GetValue(bare))
            {
                UntilMs = parse.GetValue(options.Until), AsJson = session.Json,
            };
            if (search.IsAsked(parse) || (names.Length == 0 && parse.GetValue(options.Since) > 0
                && !parse.GetValue(options.Follow)))
                return names.Length > 1 ? throw new RefusedException("a search takes one name", ExitCode.Usage)
                    : await search.RunAsync(session, parse, names.FirstOrDefault(""), lines, cancellation);
            if (names is [var name] && await LocalStreams.FindAsync(session, name, cancellation) is { } container)
                return await LocalStreams.LogsAsync(
                    session, options.Local(parse, container.Id), parse.GetValue(options.Timestamps), cancellation);
            var requests = (await FindSourcesAsync(session, names, cancellation)).ConvertAll(each => new LogsRequest
            {
                Service = each,
                Follow = parse.GetValue(options.Follow),
                Tail = parse.GetValue(options.Tail),
                SinceMs = parse.GetValue(options.Since),
                Timestamps = parse.GetValue(options.Timestamps),
            });
            return requests is [var only] ? await OfServiceAsync(session, only, lines, cancellation)
                : parse.GetValue(options.Follow) ? await FollowAllAsync(session, requests, lines, cancellation)
                : await MergedLogs.ShowAsync(session, requests, lines, cancellation);
        });
    }

    // A name that a service has in any stack keeps that meaning, even if a stack has it, too.
    private static async Task<List<string>> FindSourcesAsync(
        Session session, string[] names, CancellationToken cancellation)
    {
        if (names.Length == 0 && ComposeOptions.FindStack(session) is null)
            throw new RefusedException("name a service, or search with --grep (try: orc logs --help)", ExitCode.Usage);
        if (names.Length > 0 && names.All(name => name.Contains('/', StringComparison.Ordinal) && !name.EndsWith('/')))
            return [.. names.Distinct()];
        var (known, sources) = (await ServiceNames.ReadAsync(session, cancellation), new List<string>());
        foreach (var name in names.DefaultIfEmpty(""))
            if ((name.Length == 0 ? known.Find(name) : known.TryFind(name)) is { IsStack: true } stack
                && !known.IsService(name))
                sources.AddRange(stack.Services.Select(status => status.Service.Id));
            else
                sources.Add(await ServiceNames.CompleteAsync(session, name, cancellation));
        return [.. sources.Distinct()];
    }

    public static async Task<int> FollowAllAsync(
        Session session, List<LogsRequest> requests, LogLines lines, CancellationToken cancellation)
    {
        lines.Align(requests.Select(request => request.Service));
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var followed = requests.ConvertAll(each => OfServiceAsync(session, each, lines.CreateSibling(), ending.Token));
        try
        {
            var exitCode = ExitCode.Done;
            await foreach (var ended in Task.WhenEach(followed))
                exitCode = Math.Max(exitCode, await ended);
            return exitCode;
        }
        finally
        {
            await ending.CancelAsync();
        }
    }

    public static async Task<int> OfServiceAsync(
        Session session, LogsRequest request, LogLines lines, CancellationToken cancellation)
    {
        try
        {
            while (await ReadAsync(session, request, lines, cancellation))
                await Task.Delay(s_pause, cancellation);
            return lines.AnySourceFailed ? ExitCode.Failed : ExitCode.Done;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound && session.HasEngine)
        {
            throw LocalStreams.Nowhere(request.Service, e);
        }
    }

    /// <summary>Prints the log until it ends. Returns true if the connection to the server broke. The caller must then
    /// read the rest from another server.</summary>
    private static async Task<bool> ReadAsync(Session session, LogsRequest request, LogLines lines, CancellationToken cancellation)
    {
        var beganMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        using var call = session.Api.Logs(lines.Complete(request), cancellationToken: cancellation);
        var headers = call.ResponseHeadersAsync;
        try
        {
            await foreach (var message in call.ResponseStream.ReadAllAsync(cancellation))
                await lines.WriteAsync(LogBatch.Split(message), cancellation);
            return false;
        }
        catch (RpcException e) when (request.Follow && ServerChannel.IsServersFault(e)
            && (request.Resumes is not null || lines.LatestMs > 0 || CallFailures.HadBegun(headers)))
        {
            session.MoveOn();
            lines.Reopen(CallFailures.Describe(e));
            Resume(request, lines, beganMs);
            return true;
        }
    }

    // Each replica goes on at its own last line, because the lines of some nodes may arrive later than others.
    private static void Resume(LogsRequest request, LogLines lines, long beganMs)
    {
        var othersMs = request.Resumes?.OthersMs
            ?? (request.Tail < 0 ? request.SinceMs : Math.Max(request.SinceMs, beganMs));
        request.Resumes = new LogsResumption { Replicas = { lines.LastMsByReplica }, OthersMs = othersMs };
        (request.SinceMs, request.Tail) = (lines.LatestMs > 0 ? lines.LatestMs : othersMs, -1);
    }
}
