using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc logs --requests --follow</c> by a search in each second.</summary>
internal sealed class RequestFeed(Session session, LogLines lines)
{
    // Each search overlaps the last one, because the clocks of the nodes differ.
    private const long OverlapMs = 5000, NanosecondsPerMs = 1_000_000;

    private static readonly TimeSpan PollPause = TimeSpan.FromSeconds(1);

    private Dictionary<LogLine, int> _shown = [];

    /// <summary>Gives the source of a search the meaning that it has without <c>--requests</c>. Other names stay,
    /// because they may be those of removed services.</summary>
    public static async Task CompleteAsync(Session session, SearchLogsRequest request, CancellationToken stop)
    {
        if (request.Stacks.Count > 0
            || (await ServiceNames.ReadAsync(session, stop)).TryFind(request.Source) is not { } found)
            return;
        request.Source = found.IsStack ? "" : found.Services[0].Service.Id;
        request.Stacks.Add(found.Stack);
    }

    public async Task<int> FollowAsync(SearchLogsRequest request, int tail, CancellationToken stop)
    {
        request.Limit = NewestLines.Most;
        await ShowAsync(request, await SearchAsync(request, stop), tail < 0 ? int.MaxValue : tail, stop);
        while (request.UntilMs == 0 || session.Time.GetUtcNow().ToUnixTimeMilliseconds() < request.UntilMs + OverlapMs)
        {
            await Task.Delay(PollPause, stop);
            try
            {
                var found = await SearchAsync(request, stop);
                if (found.HasOlder)
                    session.WarnOnce("requests arrive faster than they can be shown; choose some with --status");
                await ShowAsync(request, found, int.MaxValue, stop);
            }
            catch (RpcException e) when (ServerChannel.IsServersFault(e) && !stop.IsCancellationRequested)
            {
                session.WarnOnce($"{CallFailures.Describe(e)}; the requests go on when a server answers");
                session.MoveOn();
            }
        }
        return ExitCode.Done;
    }

    private Task<FoundLines> SearchAsync(SearchLogsRequest request, CancellationToken stop) =>
        new Histories.HistoriesClient(session.Servers).SearchLogsAsync(request, cancellationToken: stop).ResponseAsync;

    // Equal requests in one second have equal lines, so each line is counted.
    private async Task ShowAsync(SearchLogsRequest request, FoundLines found, int tail, CancellationToken stop)
    {
        var counts = new Dictionary<LogLine, int>();
        bool IsNew(LogLine line) =>
            (counts[line] = counts.GetValueOrDefault(line) + 1) > _shown.GetValueOrDefault(line);
        await lines.WriteAsync(found.Lines.Where(IsNew).ToList().TakeLast(tail), stop);
        foreach (var reason in found.Missed)
            session.WarnOnce($"requests may be missing: {reason}");
        if (found.Lines is [.., var newest])
            request.SinceMs = Math.Max(request.SinceMs, newest.TimeNs / NanosecondsPerMs - OverlapMs);
        _shown = _shown.Concat(counts).Where(seen => seen.Key.TimeNs / NanosecondsPerMs >= request.SinceMs)
            .GroupBy(seen => seen.Key, seen => seen.Value).ToDictionary(same => same.Key, same => same.Max());
    }
}
