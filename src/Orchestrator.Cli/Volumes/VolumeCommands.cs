using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements `orc volume`. If the cluster has a volume of the given name, the command uses that one.
/// Otherwise it uses the volume of this machine.</summary>
internal static class VolumeCommands
{
    public static Command Create(Shell shell) => new("volume", "Manage volumes of the cluster and of this machine")
    {
        List(shell), Inspect(shell), Remove(shell), Prune(shell), VolumeTransferCommands.Move(shell),
        VolumeTransferCommands.Snapshot(shell), VolumeTransferCommands.Restore(shell),
        StandbyCommands.History(shell), StandbyCommands.Failover(shell), RecoveryCommands.Keep(shell),
        RecoveryCommands.Replaced(shell), RecoveryCommands.Recover(shell), VolumeBackupCommands.Create(shell),
        RenameCommand.Create(shell), Make(shell),
    };

    private static Command Make(Shell shell)
    {
        var name = new Argument<string?>("NAME")
        {
            Description = "name of the volume [generated]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var labels = Flag.Many("--label", "NAME[=VALUE]", "label");
        var options = Flag.Many("--opt", "NAME=VALUE", "mount option: type, device or o");
        return shell.On(
            new Command("create", "Create a volume on this machine") { name, labels, options },
            async (session, parse, cancellation) =>
        {
            var request = new CreateVolumeRequest { Name = parse.GetValue(name) ?? "" };
            foreach (var label in (parse.GetValue(labels) ?? []).Select(l => l.Split('=', 2)))
                request.Labels[label[0]] = label.ElementAtOrDefault(1) ?? "";
            foreach (var option in (parse.GetValue(options) ?? []).Select(o => o.Split('=', 2)))
                request.Options[option[0]] = option is ["type" or "device" or "o", var value] ? value
                    : throw new RefusedException($"--opt {string.Join('=', option)}: expected type=, device= or o=", ExitCode.Usage);
            session.Out.WriteLine((await session.Volumes.CreateAsync(request, cancellationToken: cancellation)).Name);
            return ExitCode.Done;
        });
    }

    private static Command List(Shell shell)
    {
        var size = Flag.Switch("--size", "show the sizes of the cluster's volumes", "-s");
        var cluster = Flag.Switch("--cluster", "list only the cluster's volumes, also for -q, --filter and --format");
        var command = new Command("ls", "List the volumes of the cluster and of this machine") { size, cluster };
        command.Aliases.Add("list");
        return shell.OnList(command, (session, parse, stop) =>
            ShowAsync(session, parse.GetValue(size), parse.GetValue(cluster), stop));
    }

    public static async Task<int> ShowAsync(Session session, bool withSizes, bool onlyCluster, CancellationToken stop)
    {
        if (onlyCluster || session.IsLaptop)
        {
            var all = await ClusterVolumes.ListAsync(session, [], withSizes, stop);
            return session.Show(() => ClusterVolumes.Json(all, []), () => ClusterVolumes.Table(all, withSizes));
        }
        // Scripts pass such a list to `orc volume rm`, and on a machine with an agent they mean its own volumes.
        var ofMachine = session.Listing.IsForScripts || session.Listing.Filters.Count > 0;
        var cluster = ofMachine ? [] : await ClusterVolumes.ListAsync(session, [], withSizes, stop);
        var local = ofMachine || session.HasEngine ? await ListLocalAsync(session, session.TakeFilters(), stop) : [];
        return Show(session, cluster, [.. local.Where(v => !cluster.Any(c => c.Name == v.Name))], withSizes);
    }

    private static async Task<IReadOnlyList<LocalVolume>> ListLocalAsync(Session session, IEnumerable<string> filters, CancellationToken cancellation)
    {
        var request = new ListVolumesRequest();
        request.Filters.AddRange(filters);
        return (await session.Volumes.ListAsync(request, cancellationToken: cancellation)).Volumes;
    }

    private static int Show(Session session, IReadOnlyList<ClusterVolume> cluster, IReadOnlyList<LocalVolume> local, bool withSizes)
    {
        if (session.Json || cluster.Count > 0)
            session.Show(() => ClusterVolumes.Json(cluster, local), () => ClusterVolumes.Table(cluster, withSizes));
        if (session.Json || (cluster.Count > 0 && local.Count == 0))
            return ExitCode.Done;
        session.Out.Write(cluster.Count > 0 ? "\n" : "");
        return session.Show(() => ClusterVolumes.Json(cluster, local), () => Table(local));
    }

    private static Command Inspect(Shell shell)
    {
        var names = Names();
        var format = Flag.Text("--format", "TEMPLATE", "print only this, for example '{{.Mountpoint}}'", "-f");
        return shell.On(new Command("inspect", "Show everything about volumes, as JSON") { names, format }, async (session, parse, cancellation) =>
        {
            var found = new System.Text.Json.Nodes.JsonArray();
            foreach (var name in parse.GetRequiredValue(names))
                found.Add((System.Text.Json.Nodes.JsonNode)await InspectAsync(session, name, cancellation));
            if (parse.GetValue(format) is not { } template)
                session.Out.Write(JsonOutput.Text(found));
            else
                foreach (var one in found)
                    session.Out.WriteLine(Template.Render(template, one!));
            return ExitCode.Done;
        });
    }

    /// <summary>Describes the volume on this machine, and lists the nodes that have a copy of it.</summary>
    private static async Task<System.Text.Json.Nodes.JsonObject> InspectAsync(Session session, string name, CancellationToken cancellation)
    {
        var copies = await ClusterVolumes.ListAsync(session, [name], sizes: true, cancellation);
        if (copies.Count == 0)
            return DockerJson.Of(await session.Volumes.InspectAsync(new VolumeName { Name = name }, cancellationToken: cancellation));
        var here = session.HasEngine ? (await ListLocalAsync(session, [], cancellation)).FirstOrDefault(v => v.Name == copies[0].Name) : null;
        return ClusterVolumes.Inspect(copies, here is null ? [] : DockerJson.Of(here));
    }

    private static Command Remove(Shell shell)
    {
        var names = Names();
        var force = Flag.Switch(
            "--force", "also remove a volume that a service needs or whose node is down; ignore missing volumes", "-f");
        var node = Flag.Text("--node", "NODE", "node of the volume, if the cluster has it on several nodes");
        var command = new Command("rm", "Remove unused volumes and their data") { names, force, node };
        var consent = new ConsentOptions();
        consent.AddTo(command);
        RemoveClusterVolumeRequest RequestOf(ParseResult parse, string name) => new RemoveClusterVolumeRequest
        {
            Name = name, Node = parse.GetValue(node) ?? "", Force = parse.GetValue(force),
        };
        var list = DryRunOption.ForEach(names, (dryRun, parse, name) => ListRemovalAsync(
            dryRun, new RemoveClusterVolumeRequest(RequestOf(parse, name)) { Accept = { consent.Read(parse) } }));
        return shell.OnDestructive(command, list, (session, parse, cancellation) =>
            LifeCommands.EachAsync(session, parse.GetRequiredValue(names), async n =>
            {
                var request = RequestOf(parse, n);
                if ((await ClusterVolumes.ListAsync(session, [n], sizes: false, cancellation)).Count > 0)
                    await consent.CallAsync(
                        session, parse, request.Accept,
                        () => ClusterVolumes.RemoveAsync(session, request, cancellation), cancellation);
                else if (session.IsLaptop)
                    RefuseUnknown(n, parse.GetValue(force));
                else
                    await session.Volumes.RemoveAsync(new RemoveVolumeRequest { Name = n, Force = parse.GetValue(force) }, cancellationToken: cancellation);
            }));
    }

    // The real command continues with the next volume after a refusal.
    private static async Task ListRemovalAsync(DryRun dryRun, RemoveClusterVolumeRequest request)
    {
        var (name, force) = (request.Name, request.Force);
        try
        {
            if ((await ClusterVolumes.ListAsync(dryRun.Session, [name], sizes: false, dryRun.Stop)).Count > 0)
                await dryRun.AskAsync(api => api.RemoveVolumeAsync, request);
            else if (dryRun.Session.IsLaptop)
                RefuseUnknown(name, force);
            else
                await dryRun.AskAgentAsync(
                    new LocalRemovals { Volumes = { new RemoveVolumeRequest { Name = name, Force = force } } });
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled)
            && !Transport.CallFailures.IsUnknownMethod(e))
        {
            dryRun.Result.Problems.Add(e.Status.Detail);
        }
    }

    private static void RefuseUnknown(string name, bool isIgnored)
    {
        if (!isIgnored)
            throw new RefusedException($"the cluster has no volume {Text.OneLine(name)}; `orc volume ls` lists them");
    }

    private static Command Prune(Shell shell)
    {
        var cluster =
            Flag.Switch("--cluster", "list the cluster's volumes that no service needs; with --force, remove them");
        var all = Flag.Switch("--all", "also remove named volumes", "-a");
        var filters = Flag.Many("--filter", "NAME=VALUE", "filter: label, until");
        var force =
            Flag.Switch("--force", "remove the cluster's volumes, which are otherwise only listed", "-f");
        var consent = new ConsentOptions();
        var command = new Command("prune", "Remove unused anonymous volumes of this machine, or else of the cluster")
        {
            all, filters, cluster, force, consent.Accept,
        };
        PruneVolumesRequest RequestOf(ParseResult parse) =>
            new PruneVolumesRequest { All = parse.GetValue(all), Filters = { parse.GetValue(filters) ?? [] } };
        VolumePrune? FindClusterPrune(Session session, ParseResult parse) =>
            !parse.GetValue(cluster) && !session.IsLaptop ? null
            : parse.GetValue(filters) is [_, ..]
                ? throw new RefusedException(ClusterVolumes.NoPruneFilter, ExitCode.Usage)
            : new VolumePrune(
                parse.GetValue(force), parse.GetValue(cluster) || parse.GetValue(all), [.. consent.Read(parse)]);
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => FindClusterPrune(dryRun.Session, parse) is { } prune
            ? ClusterVolumes.ListPrunedAsync(dryRun, prune)
            : dryRun.AskAgentAsync(new LocalRemovals { PruneVolumes = RequestOf(parse) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            if (FindClusterPrune(session, parse) is { } prune)
                return await ClusterVolumes.PruneAsync(session, prune, cancellation);
            var answer = await session.Volumes.PruneAsync(RequestOf(parse), cancellationToken: cancellation);
            foreach (var name in answer.Names)
                session.Out.WriteLine(name);
            session.Error.WriteLine($"{answer.Names.Count} removed, {Amount.Bytes(answer.Bytes)}"
                + (answer.Names.Count > 0 ? $"; {ClusterVolumes.InTrash}" : ""));
            return ExitCode.Done;
        });
    }

    private static Argument<string[]> Names() => new("VOLUME") { Description = "names", Arity = ArgumentArity.OneOrMore };

    private static Table Table(IEnumerable<LocalVolume> volumes)
    {
        var table = new Table("NAME", "CREATED", "USED BY", "LABELS");
        foreach (var volume in volumes)
        {
            table.Add(
                volume.Name, Text.Age(volume.CreatedMs) + " ago", string.Join(", ", volume.UsedBy),
                string.Join(", ", volume.Labels.OrderBy(l => l.Key, StringComparer.Ordinal).Select(l => l.Value.Length == 0 ? l.Key : $"{l.Key}={l.Value}")));
            table.Describe(() => RowFacts.Of(DockerJson.Of(volume), volume.Labels));
        }
        return table;
    }
}
