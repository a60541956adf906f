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

    public static Command Create(Shell shell)
    {
        var source = new Argument<string>("NAME")
        {
            Description = "container of this machine; otherwise STACK/SERVICE, the unique name of a service, or the "
                + "id of a replica. A search needs none",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var options = new LogOptionSet();
        var bare = new Option<bool>("--no-prefix")
        {
            Description = "do not show the name of the replica before each line",
        };
        var command = new Command("logs", "Show the logs of a container or of a service") { source, bare };
        options.AddTo(command);
        var search = new LogSearchOptions(options);
        search.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var name = parse.GetValue(source) ?? "";
            var lines = new LogLines(session, parse.GetValue(options.Timestamps), prefix: !parse.GetValue(bare))
            {
                UntilMs = parse.GetValue(options.Until),
            };
            if (search.IsAsked(parse) || (name.Length == 0 && parse.GetValue(options.Since) > 0))
                return await search.RunAsync(session, parse, name, lines, cancellation);
            if (name.Length == 0)
                throw new RefusedException(
                    "name a service, or search with --grep (try: orc logs --help)", ExitCode.Usage);
            if (await LocalStreams.FindAsync(session, name, cancellation) is { } container)
                return await LocalStreams.LogsAsync(session, options.Local(parse, container.Id), parse.GetValue(options.Timestamps), cancellation);
            var request = new LogsRequest
            {
                Service = name,
                Follow = parse.GetValue(options.Follow),
                Tail = parse.GetValue(options.Tail),
                SinceMs = parse.GetValue(options.Since),
                Timestamps = parse.GetValue(options.Timestamps),
            };
            return await OfServiceAsync(session, request, lines, cancellation);
        });
    }

    private static async Task<int> OfServiceAsync(Session session, LogsRequest request, LogLines lines, CancellationToken cancellation)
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
        using var call = session.Api.Logs(request, cancellationToken: cancellation);
        var headers = call.ResponseHeadersAsync;
        try
        {
            await foreach (var line in call.ResponseStream.ReadAllAsync(cancellation))
                await lines.WriteAsync(line, cancellation);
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
