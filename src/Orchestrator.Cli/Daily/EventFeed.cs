using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Daily;

/// <summary>Prints the events of the cluster's history in their order, and then the new ones.</summary>
/// <param name="named">Null means all that the user may see.</param>
internal sealed class EventFeed(Session session, NamedServices? named)
{
    private const int Recent = 20, Most = 1000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private HashSet<ClusterEvent> _known = [];

    /// <param name="sinceMs">With 0, the feed begins with the last few events.</param>
    /// <param name="untilMs">With 0, the feed never ends.</param>
    public async Task ShowAsync(long sinceMs, long untilMs, CancellationToken cancellation)
    {
        var first = await ListNewAsync(untilMs, cancellation);
        if (_known.Count == Most && _known.Min(each => each.AtMs) > sinceMs && sinceMs > 0)
            session.Warn([$"these are among the newest {Most} events; --until shows older ones"]);
        Print(sinceMs > 0 ? first.Where(each => each.AtMs >= sinceMs) : first.TakeLast(Recent));
        while (untilMs == 0 || session.Time.GetUtcNow().ToUnixTimeMilliseconds() < untilMs)
        {
            await Task.Delay(Pause, session.Time, cancellation);
            try
            {
                Print(await ListNewAsync(untilMs, cancellation));
            }
            catch (RpcException e) when (ServerChannel.IsServersFault(e) && !cancellation.IsCancellationRequested)
            {
                session.WarnOnce("no server can be reached; the events go on when one answers again");
                session.MoveOn();
            }
        }
    }

    private static string Describe(ClusterEvent happened)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(happened.AtMs)
            .ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        var about = happened.Service.Length > 0 && !happened.Text.Contains(happened.Service, StringComparison.Ordinal)
            ? $"{happened.Service}: " : "";
        var details = happened.Details.Select(detail => $"    {Text.ShortenDigests(Text.OneLine(detail))}\n");
        return $"{time} {happened.Kind.ToString().ToLowerInvariant(),-8} {Text.OneLine(about + happened.Text)}\n"
            + string.Concat(details);
    }

    private async Task<List<ClusterEvent>> ListNewAsync(long untilMs, CancellationToken cancellation)
    {
        var request = new ListEventsRequest { UntilMs = untilMs, Limit = Most };
        if (named is not null)
            request.Stacks.Add(named.Stack);
        var answer = await new Histories.HistoriesClient(session.Servers)
            .ListEventsAsync(request, cancellationToken: cancellation);
        foreach (var warning in answer.Warnings)
            session.WarnOnce(warning);
        var found = answer.Events.Where(each => !_known.Contains(each) && IsMeant(each)).Reverse().ToList();
        _known = [.. answer.Events];
        return found;
    }

    private bool IsMeant(ClusterEvent happened) =>
        named is not { IsStack: false } || happened.Service.Length == 0 || happened.Service == named.FullName;

    private void Print(IEnumerable<ClusterEvent> events)
    {
        foreach (var happened in events)
            session.Out.Write(session.Listing.Format is { } format
                ? Template.Render(format, JsonOutput.Of(happened)) + "\n"
                : session.Json ? JsonOutput.Text(JsonOutput.Of(happened)) : Describe(happened));
    }
}
