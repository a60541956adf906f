using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Images;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Images;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements `orc system`, which shows and frees the disk space of this machine.</summary>
internal static class SystemCommands
{
    public static Command Create(Shell shell) =>
        new("system", "Manage the disk space of this machine") { DiskUsage(shell), Prune(shell) };

    private static Command DiskUsage(Shell shell)
    {
        var format = FormattedRows.Option("{{.Type}} {{.Size}}");
        var command = new Command("df", "Show the disk space of images, containers, volumes and the build cache")
            { format };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            if (session.IsLaptop)
                throw new RefusedException(
                    MessageLayout.WithChoices(
                        "no agent of this machine answers, so it has no images or volumes",
                        ("to see the disks of the nodes", "orc node stats"),
                        ("to see the sizes of the volumes", "orc volume ls --size"),
                        ("to see what a prune would free", "orc system prune --cluster --dry-run")),
                    ExitCode.Unreachable);
            var usage = await session.Images.DiskUsageAsync(new DiskUsageRequest(), cancellationToken: cancellation);
            if (FormattedRows.TemplateOf(parse, format) is { } template)
                return FormattedRows.Print(session, template, Rows(usage));
            return session.Show(() => JsonOutput.Of(usage), () =>
            {
                var table = new Table("TYPE", "TOTAL", "ACTIVE", "SIZE", "RECLAIMABLE");
                foreach (var row in Rows(usage))
                    table.Add([.. row.Select(cell => (string)cell.Value!)]);
                if (usage.PoolBytes > 0)
                    table.Add("Standby Pool", "1", "1", Amount.Bytes(usage.PoolBytes), $"{Amount.Bytes(0)} (0%)");
                return table;
            });
        });
    }

    private static Command Prune(Shell shell)
    {
        var all = Flag.Switch(
            "--all", "also remove named images that no container uses, and the whole build cache", "-a");
        var volumes = Flag.Switch(
            "--volumes", "also remove anonymous volumes that no container uses; with --cluster, all unused ones");
        var filterOption = Flag.Many("--filter", "NAME=VALUE", "filter: label, until");
        var force = Flag.Switch("--force", "with --cluster, remove the volumes that --volumes lists", "-f");
        var cluster = Flag.Switch("--cluster", "prune the images and build caches of all nodes, and no containers");
        var consent = new ConsentOptions();
        var command = new Command("prune", "Remove stopped containers, images without a name, and unused build cache")
            { all, volumes, filterOption, force, cluster, consent.Accept };
        string[] ReadFilters(ParseResult parse)
        {
            var filters = parse.GetValue(filterOption) ?? [];
            if (parse.GetValue(volumes) && filters.Any(IsTime))
                throw new RefusedException("the filter until does not work with --volumes", ExitCode.Usage);
            if (parse.GetValue(cluster) && filters.Length > 0)
                throw new RefusedException("--filter does not work with --cluster", ExitCode.Usage);
            return filters;
        }
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            var removals = RemovalsOf(parse.GetValue(all), parse.GetValue(volumes), ReadFilters(parse));
            await (parse.GetValue(cluster) ? ListNodePrunesAsync(dryRun, removals) : dryRun.AskAgentAsync(removals));
            if (parse.GetValue(cluster) && parse.GetValue(volumes))
                await ClusterVolumes.ListPrunedAsync(dryRun, parse.GetValue(force), consent.Read(parse));
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var filters = ReadFilters(parse);
            if (parse.GetValue(cluster))
            {
                var exitCode = await PruneNodesAsync(session, parse.GetValue(all), cancellation);
                if (parse.GetValue(volumes))
                    await ClusterVolumes.PruneAsync(session, parse.GetValue(force), consent.Read(parse), cancellation);
                return exitCode;
            }
            await LocalImageCommands.CheckFiltersAsync(session, filters, cancellation);
            // Remove containers before images and volumes, because these can be removed only when no container uses
            // them.
            var containers = await session.Containers.PruneAsync(
                new() { Filters = { filters } }, cancellationToken: cancellation);
            Show(session, "container", containers.Ids);
            var bytes = containers.Bytes;
            if (parse.GetValue(volumes))
            {
                var removed = await session.Volumes.PruneAsync(
                    new() { Filters = { filters } }, cancellationToken: cancellation);
                Show(session, "volume", removed.Names);
                if (removed.Names.Count > 0)
                    session.Note($"the volumes had {Amount.Bytes(removed.Bytes)}; {ClusterVolumes.InTrash}");
            }
            var images = await session.Images.PruneAsync(
                new() { All = parse.GetValue(all), Filters = { filters } }, cancellationToken: cancellation);
            Show(session, "image", images.Removed);
            bytes += images.Bytes + await PruneCacheAsync(session, parse.GetValue(all), filters, cancellation);
            session.Error.WriteLine($"{Amount.Bytes(bytes)} freed");
            return ExitCode.Done;
        });
    }

    private static async Task<int> PruneNodesAsync(Session session, bool all, CancellationToken cancellation)
    {
        var nodes = await SplitNodesAsync(session, cancellation);
        foreach (var node in nodes[true])
        {
            session.UseClusterAsEngine(new Grpc.Core.Metadata.Entry(BuildNodes.Header, node.Id));
            var images = await session.Images.PruneAsync(new() { All = all }, cancellationToken: cancellation);
            var bytes = images.Bytes + await PruneCacheAsync(session, all, [], cancellation);
            session.Out.WriteLine($"{Text.OneLine(node.Hostname)}: {Amount.Bytes(bytes)} freed");
        }
        session.Warn(nodes[false].Select(node => $"{node.Hostname} does not answer, and was not pruned"));
        return nodes[false].Any() ? ExitCode.Failed : ExitCode.Done;
    }

    private static async Task ListNodePrunesAsync(DryRun dryRun, LocalRemovals removals)
    {
        var nodes = await SplitNodesAsync(dryRun.Session, dryRun.Stop);
        var prunes = new LocalRemovals { PruneImages = removals.PruneImages, PruneCache = removals.PruneCache };
        foreach (var node in nodes[true])
        {
            dryRun.Session.UseClusterAsEngine(new Grpc.Core.Metadata.Entry(BuildNodes.Header, node.Id));
            await dryRun.AskAgentAsync(prunes, node.Hostname);
        }
        dryRun.Result.Problems.Add(nodes[false].Select(node => $"{node.Hostname} does not answer"));
    }

    /// <summary>Returns the nodes by whether they answer.</summary>
    private static async Task<ILookup<bool, Node>> SplitNodesAsync(Session session, CancellationToken cancellation) =>
        (await session.Api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes
            .OrderBy(node => node.Hostname, StringComparer.Ordinal).ToLookup(node => node.Answers());

    private static LocalRemovals RemovalsOf(bool all, bool volumes, string[] filters) => new LocalRemovals
    {
        PruneContainers = new PruneLocalRequest { Filters = { filters } },
        PruneVolumes = volumes ? new PruneVolumesRequest { Filters = { filters } } : null,
        PruneImages = new PruneImagesRequest { All = all, Filters = { filters } },
        PruneCache = CachePruneOf(all, filters),
    };

    // The cache has no labels, so it stays if a label is asked for.
    private static PruneBuildCacheRequest? CachePruneOf(bool all, string[] filters) =>
        filters.Any(filter => filter.StartsWith("label=", StringComparison.Ordinal)) ? null : new PruneBuildCacheRequest
        {
            All = all, KeepsShared = !all, Until = filters.LastOrDefault(IsTime)?.Split('=', 2)[1] ?? "",
        };

    private static async Task<long> PruneCacheAsync(
        Session session, bool all, string[] filters, CancellationToken cancellation) =>
        CachePruneOf(all, filters) is { } request
            ? (await session.Builds.PruneCacheAsync(request, cancellationToken: cancellation)).Bytes : 0;

    private static bool IsTime(string filter) => filter.StartsWith("until=", StringComparison.Ordinal);

    private static IEnumerable<JsonObject> Rows(DiskUsageResponse usage) =>
    [
        Row("Images", usage.Images), Row("Containers", usage.Containers), Row("Local Volumes", usage.Volumes),
        .. usage.BuildCache is { } cache ? [Row("Build Cache", cache)] : Array.Empty<JsonObject>(),
    ];

    private static JsonObject Row(string type, DiskUsage usage) => new()
    {
        ["Type"] = type,
        ["TotalCount"] = usage.Total.ToString(CultureInfo.InvariantCulture),
        ["Active"] = usage.Active.ToString(CultureInfo.InvariantCulture),
        ["Size"] = Amount.Bytes(usage.Bytes),
        ["Reclaimable"] = $"{Amount.Bytes(usage.ReclaimableBytes)} "
            + $"({(usage.Bytes == 0 ? 0 : 100 * usage.ReclaimableBytes / usage.Bytes)}%)",
    };

    private static void Show(Session session, string kind, IEnumerable<string> names)
    {
        foreach (var name in names)
            session.Out.WriteLine($"{kind} {name}");
    }
}
