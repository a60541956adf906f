using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Images;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements `orc system`, which shows and frees the disk space of this machine or of all nodes.
/// </summary>
internal static class SystemCommands
{
    public static Command Create(Shell shell) =>
        new("system", "Manage the disk space of this machine, or of the cluster") { DiskUsage(shell), Prune(shell) };

    private static Command DiskUsage(Shell shell)
    {
        var verbose = Flag.Switch("--verbose", "also list the images and the volumes", "-v");
        var command = new Command("df", "Show the disk space of images, containers, volumes and the build cache")
            { verbose };
        return shell.OnList(command, async (session, parse, stop) =>
        {
            if (parse.GetValue(verbose) && (session.Json || session.Listing.IsForScripts))
                throw new RefusedException(
                    "--verbose prints several tables; scripts use `orc images` and `orc volume ls`", ExitCode.Usage);
            var machines = await Machines.FindAsync(session, false, stop);
            var usages = await machines.AskAsync(
                () => session.Images.DiskUsageAsync(new DiskUsageRequest(), cancellationToken: stop).ResponseAsync);
            session.Show(
                () => !machines.IsCluster ? JsonOutput.Of(usages[0].Answer) : new JsonObject(
                    usages.Select(each => KeyValuePair.Create(each.Hostname!, (JsonNode?)JsonOutput.Of(each.Answer)))),
                () => TableOf(usages, machines.IsCluster, withPool: !session.Listing.IsForScripts));
            if (!parse.GetValue(verbose))
                return ExitCode.Done;
            session.Out.WriteLine();
            await ImageListCommand.ShowAsync(machines with { Silent = [] }, null, stop);
            session.Out.WriteLine();
            return await VolumeCommands.ShowAsync(session, withSizes: true, onlyCluster: false, stop);
        });
    }

    private static Table TableOf(
        List<(string? Hostname, DiskUsageResponse Answer)> usages, bool hasNodes, bool withPool)
    {
        var table =
            new Table([.. hasNodes ? ["NODE"] : (string[])[], "TYPE", "TOTAL", "ACTIVE", "SIZE", "RECLAIMABLE"]);
        foreach (var (hostname, usage) in usages)
            foreach (var row in Rows(usage, withPool))
            {
                if (hostname is not null)
                    row.Insert(0, "Node", hostname);
                table.Add([.. row.Select(cell => (string)cell.Value!)]);
                table.Describe(() => new RowFacts(row));
            }
        return table;
    }

    private static Command Prune(Shell shell)
    {
        var all = Flag.Switch(
            "--all", "also remove named images that no container uses, and the whole build cache", "-a");
        var volumes = Flag.Switch(
            "--volumes", "also remove anonymous volumes that no container uses; with --cluster, all unused ones");
        var filterOption = Flag.Many("--filter", "NAME=VALUE", "filter: label, until");
        var force = Flag.Switch("--force", "do not ask, and remove the cluster's volumes that --volumes lists", "-f");
        var cluster = Flag.Switch(
            "--cluster", "prune the images and build caches of all nodes, and no containers [if there is no agent]");
        var consent = new ConsentOptions();
        var command = new Command("prune", "Remove stopped containers, images without a name, and unused build cache")
            { all, volumes, filterOption, force, cluster, consent.Accept };
        string[] ReadFilters(Session session, ParseResult parse)
        {
            var filters = parse.GetValue(filterOption) ?? [];
            if (parse.GetValue(volumes) && filters.Any(IsTime))
                throw new RefusedException("the filter until does not work with --volumes", ExitCode.Usage);
            if (parse.GetValue(volumes) && (parse.GetValue(cluster) || session.IsLaptop) && filters.Length > 0)
                throw new RefusedException(ClusterVolumes.NoPruneFilter, ExitCode.Usage);
            return filters;
        }
        VolumePrune VolumesOf(ParseResult parse) =>
            new VolumePrune(parse.GetValue(force), WithNamed: parse.GetValue(cluster), [.. consent.Read(parse)]);
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            var removals = RemovalsOf(parse.GetValue(all), parse.GetValue(volumes), ReadFilters(dryRun.Session, parse));
            var machines = await Machines.FindAsync(dryRun.Session, parse.GetValue(cluster), dryRun.Stop);
            await machines.ListAsync(dryRun, !machines.IsCluster ? removals
                : new LocalRemovals { PruneImages = removals.PruneImages, PruneCache = removals.PruneCache });
            if (machines.IsCluster && parse.GetValue(volumes))
                await ClusterVolumes.ListPrunedAsync(dryRun, VolumesOf(parse));
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var filters = ReadFilters(session, parse);
            if (await Machines.FindAsync(session, parse.GetValue(cluster), cancellation) is { IsCluster: true } nodes)
            {
                await ConsentOptions.ConfirmPruneAsync(
                    session, parse.GetValue(cluster) || parse.GetValue(force), cancellation);
                var exitCode = await PruneNodesAsync(nodes, parse.GetValue(all), filters, cancellation);
                if (parse.GetValue(volumes))
                    await ClusterVolumes.PruneAsync(session, VolumesOf(parse), cancellation);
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

    private static async Task<int> PruneNodesAsync(Machines nodes, bool all, string[] filters, CancellationToken stop)
    {
        var session = nodes.Session;
        foreach (var hostname in nodes.Visit())
        {
            await LocalImageCommands.CheckFiltersAsync(session, filters, stop);
            var request = new PruneImagesRequest { All = all, Filters = { filters } };
            var images = await session.Images.PruneAsync(request, cancellationToken: stop);
            var bytes = images.Bytes + await PruneCacheAsync(session, all, filters, stop);
            session.Out.WriteLine($"{hostname}: {Amount.Bytes(bytes)} freed");
        }
        return nodes.EndPrune();
    }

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

    private static IEnumerable<JsonObject> Rows(DiskUsageResponse usage, bool withPool) =>
    [
        Row("Images", usage.Images), Row("Containers", usage.Containers), Row("Local Volumes", usage.Volumes),
        .. usage.BuildCache is { } cache ? [Row("Build Cache", cache)] : Array.Empty<JsonObject>(),
        .. withPool && usage.PoolBytes > 0
            ? [Row("Standby Pool", new DiskUsage { Total = 1, Active = 1, Bytes = usage.PoolBytes })]
            : Array.Empty<JsonObject>(),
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
