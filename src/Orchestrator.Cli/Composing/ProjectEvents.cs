using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose events</c>, whose events are read from the records of the replicas.</summary>
internal sealed class ProjectEvents
{
    private Dictionary<string, Replica>? _known;

    public static Command Create(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var json = Flag.Switch("--json", "print a line of JSON for each event");
        var since = LogOptionSet.Time("--since", "include events since a time, or since a duration ago");
        var until = LogOptionSet.Time("--until", "stop at this time");
        var command = new Command("events", "Follow the starts and ends of the replicas")
        {
            services, json, since, until,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var (events, untilMs) = (new ProjectEvents(), parse.GetValue(until) is > 0 and var ms ? ms : long.MaxValue);
            await foreach (var replicas in ReplicaFeed.FollowAsync(session, project.Stack, stop))
            {
                var nowMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
                var meant = replicas.Where(replica => names is [] || DerivedServices.BelongsTo(replica.Service, names));
                var found = events.Next([.. meant], parse.GetValue(since), nowMs);
                foreach (var each in found.Where(happening => happening.AtMs <= untilMs))
                    session.Out.Write(session.Json ? JsonOutput.Line(each.ToJson()) : each.ToLine());
                if (nowMs >= untilMs)
                    break;
            }
            return ExitCode.Done;
        }, parse => parse.GetValue(json));
    }

    /// <summary>Returns what has happened since the last call, in the order of the times.</summary>
    /// <param name="sinceMs">The time from which the first call reports, or 0 if it reports nothing.</param>
    public List<Happening> Next(IReadOnlyList<Replica> replicas, long sinceMs, long nowMs)
    {
        var (before, now) = (_known, _known = replicas.ToDictionary(replica => replica.Id));
        var found = replicas.SelectMany(replica => before is null
            ? ListPast(replica).Where(each => sinceMs > 0 && each.AtMs >= sinceMs)
            : ListNew(replica, before.GetValueOrDefault(replica.Id), nowMs));
        var gone = before?.Values.Where(replica => !now.ContainsKey(replica.Id)) ?? [];
        return [.. found.Concat(gone.Select(replica => new Happening(replica, "destroy", nowMs))).OrderBy(e => e.AtMs)];
    }

    private static IEnumerable<Happening> ListPast(Replica replica) => new[]
    {
        new Happening(replica, "create", replica.CreatedMs),
        new Happening(replica, "start", replica.Observed?.StartedMs ?? 0),
        new Happening(replica, "oom", replica.Observed is { OomKilled: true } seen ? seen.FinishedMs : 0),
        new Happening(replica, "die", replica.Observed?.FinishedMs ?? 0),
    }.Where(each => each.AtMs > 0);

    private static IEnumerable<Happening> ListNew(Replica replica, Replica? before, long nowMs)
    {
        var told = before is null ? [] : ListPast(before).Select(each => (each.Action, each.AtMs));
        var found = ListPast(replica).ExceptBy(told, each => (each.Action, each.AtMs));
        return replica.Observed?.Health is Health.Healthy or Health.Unhealthy
            && replica.Observed.Health != before?.Observed?.Health
                ? found.Append(new Happening(
                    replica, $"health_status: {ContainerWords.Health((LocalHealth)replica.Observed.Health)}", nowMs))
                : found;
    }

    internal sealed record Happening(Replica Replica, string Action, long AtMs)
    {
        private DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(AtMs).ToLocalTime();

        private List<KeyValuePair<string, string>> Attributes =>
        [
            .. Action == "die" ? [KeyValuePair.Create("exitCode", $"{Replica.Observed.ExitCode}")]
                : Array.Empty<KeyValuePair<string, string>>(),
            KeyValuePair.Create("image", Text.Image(Replica.Spec?.Container)),
            KeyValuePair.Create("name", ComposeNames.Of(Replica)),
        ];

        public JsonObject ToJson() => new JsonObject
        {
            ["action"] = Action, ["attributes"] = DockerJson.Map(Attributes), ["id"] = Replica.Id,
            ["service"] = ReplicaContainers.ServiceOf(Replica),
            ["time"] = Time.ToString("O", CultureInfo.InvariantCulture), ["type"] = "container",
        };

        public string ToLine() => Text.OneLine(
            $"{Time.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture)} container {Action} "
            + $"{Replica.Id} ({string.Join(", ", RowFacts.PairsOf(Attributes))})") + "\n";
    }
}
