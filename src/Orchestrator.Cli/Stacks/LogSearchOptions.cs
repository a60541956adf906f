using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Stacks;

/// <summary>The options by which <c>orc logs</c> searches the logs of all nodes, with those of ended
/// replicas.</summary>
internal sealed class LogSearchOptions(LogOptionSet common)
{
    private readonly Option<string?> _text =
        Flag.Text("--grep", "TEXT", "search for lines with this text, in any case");
    private readonly Option<string[]> _stacks = Flag.Many("--stack", "STACK", "search all services of this stack");
    private readonly Option<bool> _all = Flag.Switch("--all", "search without a text, also in removed replicas", "-a");
    private readonly Option<bool> _requests =
        Flag.Switch("--requests", "show the requests to the routes, with status and duration");
    private readonly Option<string[]> _statuses =
        Flag.Many("--status", "5xx|404", "show only requests with this status");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _text, _stacks, _all, _requests, _statuses })
            command.Add(option);
    }

    public bool IsAsked(ParseResult parse) =>
        parse.GetValue(_text) is not null || parse.GetValue(_stacks) is [_, ..] || parse.GetValue(_all)
        || WantsRequests(parse);

    public async Task<int> RunAsync(
        Session session, ParseResult parse, string source, LogLines lines, CancellationToken cancellation)
    {
        var tail = parse.GetValue(common.Tail);
        var request = Read(parse, source, tail);
        if (request.Requests)
            await RequestFeed.CompleteAsync(session, request, cancellation);
        if (parse.GetValue(common.Follow))
            return request.Requests ? await new RequestFeed(session, lines).FollowAsync(request, tail, cancellation)
                : throw new RefusedException(
                    "a search cannot follow; use orc logs -f NAME | grep TEXT", ExitCode.Usage);
        var found = tail == 0 ? new() : await new Histories.HistoriesClient(session.Servers)
            .SearchLogsAsync(request, cancellationToken: cancellation);
        await lines.WriteAsync(found.Lines, cancellation);
        if (found.HasOlder && found.Lines.Count != tail)
            session.Warn([$"these are the newest {found.Lines.Count} lines; --until shows older ones"]);
        if (found.Lines.Count == 0 && tail != 0 && (source.Length > 0 || parse.GetValue(_stacks) is [_, ..]))
            session.Warn([request.Requests ? "no request was found; only those to routes of x-orc-http are logged"
                : "no line was found; check the name, because a search also accepts removed services"]);
        session.Warn(found.Missed.Select(reason => $"lines may be missing: {reason}"));
        return found.Missed.Count > 0 ? ExitCode.Failed : ExitCode.Done;
    }

    public bool WantsRequests(ParseResult parse) => parse.GetValue(_requests) || parse.GetValue(_statuses) is [_, ..];

    private static string ReadStatus(string text) => AccessRecord.IsStatusPattern(text) ? text
        : throw new RefusedException($"--status: got \"{text}\"; expected a status such as 404 or 5xx", ExitCode.Usage);

    private SearchLogsRequest Read(ParseResult parse, string source, int tail) => new()
    {
        Source = source, Stacks = { parse.GetValue(_stacks) ?? [] }, Text = parse.GetValue(_text) ?? "",
        SinceMs = parse.GetValue(common.Since), UntilMs = parse.GetValue(common.Until),
        Limit = tail < 0 ? NewestLines.Most : Math.Min(tail, NewestLines.Most),
        Requests = WantsRequests(parse),
        Statuses =
        {
            (parse.GetValue(_statuses) ?? []).SelectMany(list => list.ToLowerInvariant().Split(',')).Select(ReadStatus),
        },
    };
}
