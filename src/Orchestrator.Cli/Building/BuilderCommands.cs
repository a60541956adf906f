using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Implements `orc builder`, which manages the cache of builds on this machine.</summary>
internal static class BuilderCommands
{
    public static Command Create(Shell shell) => new("builder", "Manage the cache of builds on this machine")
    {
        Aliases = { "buildx" }, Subcommands = { BuildCommand.Create(shell), Prune(shell) },
    };

    private static Command Prune(Shell shell)
    {
        var all = Flag.Switch("--all", "also remove results that recent builds used", "-a");
        var unused = Flag.Milliseconds("--unused", "only results that no build has used for this time");
        var keep = Flag.Size("--keep-storage", "keep so much of the cache", "--reserved-space", "--max-used-space");
        var filters = Flag.Many("--filter", "NAME=VALUE", "filter: until=DURATION, type=exec.cachemount");
        var force = Flag.Switch("--force", "do not ask before all nodes are pruned", "-f");
        var node = Flag.Text("--node", "NODE", "prune the cache of this node [this machine, or else all nodes]");
        var verbose = new Option<bool>("--verbose") { Hidden = true };
        var command = new Command("prune", "Remove results of earlier builds")
            { all, unused, keep, filters, force, node, verbose };
        async Task<PruneBuildCacheRequest> PrepareAsync(
            Session session, ParseResult parse, CancellationToken cancellation)
        {
            var request = new PruneBuildCacheRequest
            {
                All = parse.GetValue(all),
                UnusedMs = parse.GetValue(unused) ?? 0,
                KeepBytes = parse.GetValue(keep) ?? 0,
            };
            foreach (var filter in Flag.Each(parse, filters, ReadFilter))
                request.MergeFrom(filter);
            if (parse.GetValue(node) is { } name)
                await new BuildPlace(name, "quiet").ChooseAsync(session, cancellation);
            return request;
        }
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            var removals = new LocalRemovals { PruneCache = await PrepareAsync(dryRun.Session, parse, dryRun.Stop) };
            await (parse.GetValue(node) is { } name ? dryRun.AskAgentAsync(removals, name)
                : (await Machines.FindAsync(dryRun.Session, false, dryRun.Stop)).ListAsync(dryRun, removals));
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var request = await PrepareAsync(session, parse, cancellation);
            var machines = parse.GetValue(node) is null ? await Machines.FindAsync(session, false, cancellation)
                : new Machines(session, null, []);
            await ConsentOptions.ConfirmPruneAsync(session, parse.GetValue(force) || !machines.IsCluster, cancellation);
            foreach (var hostname in machines.Visit())
            {
                var answer = await session.Builds.PruneCacheAsync(request, cancellationToken: cancellation);
                session.Out.WriteLine($"{hostname}{(hostname is null ? "" : ": ")}{answer.Count} removed, "
                    + $"{Amount.Bytes(answer.Bytes)} freed");
            }
            return machines.EndPrune();
        });
    }

    private static PruneBuildCacheRequest ReadFilter(string filter) => filter.Split('=', 2) switch
    {
        ["until" or "unused-for", var time] when Units.Duration.TryParse(time, out var ms) =>
            new() { UnusedMs = ms, All = true },
        ["type", "exec.cachemount"] => new() { OnlyMounts = true },
        _ => throw new FormatException("expected until=DURATION, such as until=24h, or type=exec.cachemount"),
    };
}
