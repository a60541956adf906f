using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements <c>orc node stats</c>, which shows the newest measurement of each machine.</summary>
internal static class NodeStatsCommand
{
    public static Command Create(Shell shell)
    {
        var (command, stored) =
            (new Command("stats", "Show the used CPU, memory and disk of each node"), new StoredLoad());
        stored.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var nodes = (await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: stop)).Nodes;
            if (stored.IsAsked(parse))
                return await stored.ShowAsync(
                    session, parse, nodes.Select(Subjects.Of).Order(StringComparer.Ordinal), stop);
            var newest = await new Histories.HistoriesClient(session.Servers)
                .ListUsageAsync(new Nothing(), cancellationToken: stop);
            var usages = newest.Usage.ToLookup(usage => usage.Subject);
            var rows = nodes.OrderBy(node => node.Hostname, StringComparer.Ordinal)
                .Select(node => (node, node.Answers() ? usages[Subjects.Of(node)].FirstOrDefault() : null)).ToList();
            return session.Show(() => JsonOutput.List(rows, ToJson), () => ToTable(rows));
        });
    }

    private static Table ToTable(IEnumerable<(Node Node, Usage? Usage)> rows)
    {
        var table = new Table("HOSTNAME", "CPUS", "MEMORY", "DISK");
        foreach (var (node, usage) in rows)
            if (usage is null)
                table.Add(node.Hostname, node.Answers() ? "not measured yet" : NodeCommands.Status(node), "", "");
            else
                table.Add(
                    node.Hostname,
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{Read(usage, Metric.Cpu):0.00} / {node.Description.NanoCpus / 1e9:0.##}"),
                    $"{Amount.Bytes((long)Read(usage, Metric.Memory))} / {Amount.Bytes(node.Description.MemoryBytes)}",
                    string.Create(CultureInfo.InvariantCulture, $"{Read(usage, Metric.DiskUsed) * 100:0}%"));
        return table;
    }

    private static JsonObject ToJson((Node Node, Usage? Usage) row) => new JsonObject
    {
        ["hostname"] = row.Node.Hostname,
        ["usedCpus"] = row.Usage is null ? null : Read(row.Usage, Metric.Cpu),
        ["usedMemoryBytes"] = row.Usage is null ? null : (long)Read(row.Usage, Metric.Memory),
        ["usedDiskShare"] = row.Usage is null ? null : Read(row.Usage, Metric.DiskUsed),
    };

    private static float Read(Usage usage, Metric metric) => usage.Values.ElementAtOrDefault((int)metric);
}
