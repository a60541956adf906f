using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

internal static class EventsCommand
{
    public static Command Create(Shell shell)
    {
        var (since, until, filters) = CreateOptions();
        var format = FormatOption();
        return shell.On(
            new Command("events", "Show events of containers, volumes and images of this machine")
            { since, until, filters, format }, (session, parse, cancellation) =>
            {
                session.Listing = new Listing { Format = parse.GetValue(format) };
                return ShowAsync(
                    session, parse.GetValue(since), parse.GetValue(until), parse.GetValue(filters) ?? [], cancellation);
            });
    }

    public static Option<string?> FormatOption() =>
        Flag.Text("--format", "TEMPLATE", "json for a line of JSON for each event, or a template");

    public static (Option<long> Since, Option<long> Until, Option<string[]> Filters) CreateOptions() => (
        LogOptionSet.Time("--since", "include events since a time, or since a duration ago"),
        LogOptionSet.Time("--until", "stop at this time"),
        Flag.Many(
            "--filter", "NAME=VALUE",
            "filter: type, event, scope, label, container, image, volume, network, service, node, secret, config",
            "-f"));

    public static async Task<int> ShowAsync(
        Session session, long sinceMs, long untilMs, string[] filters, CancellationToken cancellation)
    {
        var request = new EventsRequest { SinceNs = sinceMs * 1_000_000, UntilNs = untilMs * 1_000_000 };
        request.Filters.AddRange(filters);
        using var call = session.Containers.Events(request, cancellationToken: cancellation);
        await foreach (var told in call.ResponseStream.ReadAllAsync(cancellation))
            session.Out.Write(session.Listing.Format is { } format ? Template.Render(format, FieldsOf(told)) + "\n"
                : session.Json ? JsonOutput.Text(JsonOutput.Of(told)) : Line(told));
        return ExitCode.Done;
    }

    private static JsonObject FieldsOf(LocalEvent told) => new JsonObject
    {
        ["Type"] = told.Type, ["Action"] = told.Action,
        ["Actor"] = new JsonObject { ["ID"] = told.Id, ["Attributes"] = DockerJson.Map(told.Attributes) },
        ["time"] = told.TimeNs / 1_000_000_000, ["timeNano"] = told.TimeNs,
    };

    private static string Line(LocalEvent told)
    {
        var time = DateTime.UnixEpoch.AddTicks(told.TimeNs / 100).ToString("yyyy-MM-ddTHH:mm:ss.fffffffZ", CultureInfo.InvariantCulture);
        var attributes = string.Join(", ", told.Attributes.OrderBy(a => a.Key, StringComparer.Ordinal).Select(a => $"{a.Key}={a.Value}"));
        return Text.OneLine($"{time} {told.Type} {told.Action} {told.Id}{(attributes.Length > 0 ? $" ({attributes})" : "")}") + "\n";
    }
}
