using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Operating;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose ps</c>.</summary>
internal static class ListCommand
{
    public static Command Create(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var all = Flag.Switch("--all", "include runs, ended replicas and stopped services", "-a");
        var onlyNames = Flag.Switch("--services", "print only the names of the services");
        var status = Flag.Many("--status", "STATE", "the same as --filter status=STATE");
        status.AcceptOnlyFromAmong("paused", "restarting", "removing", "running", "dead", "created", "exited");
        var orphans = Flag.Switch("--orphans", "with =false: leave out the services that the files lack");
        var command = new Command("ps", "List the replicas of this project")
        {
            services, all, onlyNames, status, orphans,
        };
        return shell.OnList(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var hidesOrphans = parse.GetResult(orphans) is { Implicit: false } && !parse.GetValue(orphans);
            project = project.Only(project.Find(names).Except(hidesOrphans ? project.Orphans : []));
            var states = (parse.GetValue(status) ?? []).Select(state => $"status={state}");
            var listing = session.Listing with { Filters = [.. session.Listing.Filters, .. states] };
            var withEnded = parse.GetValue(all) || PsCommand.AsksForEnded(listing);
            var replicas = await ChooseAsync(session, project, withEnded, stop);
            var hostnames = await NodeCommands.HostnamesAsync(session, stop);
            if (listing.FiltersByName is { Count: > 0 } filters)
                replicas = [.. replicas.Zip(TableOf(project, replicas, hostnames, true).ListRows())
                    .Where(pair => pair.Second.Matches(filters)).Select(pair => pair.First)];
            // A service that was only created, or has been stopped without its files, has no replica.
            var stopped = project.Chosen.Where(service => withEnded && service is { Stopped: true, Down: false }
                && listing.Filters.All(filter => filter == "status=exited")
                && !replicas.Exists(replica => replica.ServiceId == service.Id)).ToList();
            session.TakeFilters();
            if (!parse.GetValue(onlyNames))
                return Show(session, project, replicas, stopped, hostnames);
            var words = replicas.Select(ReplicaContainers.ServiceOf).Union(stopped.Select(service => service.Name));
            session.Out.Write(string.Concat(words.Select(word => $"{word}\n")));
            return ExitCode.Done;
        });
    }

    private static async Task<List<Replica>> ChooseAsync(
        Session session, DeployedProject project, bool withEnded, CancellationToken stop)
    {
        var names = project.Chosen.Select(service => service.Name).ToList();
        var all = project.Replicas.AsEnumerable();
        if (withEnded)
            all = all.UnionBy(
                from replica in await ReplicaFeed.ListAsync(session, project.Stack, stop)
                where project.Find([replica.Service]) is [{ Stopped: true, Down: false }]
                group replica by (replica.Service, replica.Slot) into slot
                select slot.MaxBy(replica => replica.CreatedRevision)!,
                replica => replica.Id);
        return
        [
            .. PsCommand.InOrder(all).Where(replica => withEnded ? names.Contains(ReplicaContainers.ServiceOf(replica))
                : names.Contains(replica.Service) && replica.IsLive()
                    && replica.Desired == DesiredState.DesiredRunning),
        ];
    }

    private static int Show(
        Session session, DeployedProject project, List<Replica> replicas, List<Service> stopped,
        IReadOnlyDictionary<string, string> hostnames)
    {
        var table = TableOf(project, replicas, hostnames, session.Listing.IsWhole);
        foreach (var service in session.Listing.IsForScripts ? [] : stopped)
            table.Add("", service.Name, "", "stopped", "", Text.Image(service.Spec.Container), "", "");
        return session.Show(() => JsonOutput.List(replicas, each => PsCommand.Json(each, hostnames)), () => table);
    }

    private static Table TableOf(
        DeployedProject project, List<Replica> replicas, IReadOnlyDictionary<string, string> hostnames, bool isWhole)
    {
        var table = new Table("ID", "REPLICA", "NODE", "STATE", "SINCE", "IMAGE", "PORTS", "WHY");
        var services = project.Services.ToDictionary(service => service.Id);
        foreach (var replica in replicas)
        {
            var service = services.GetValueOrDefault(replica.ServiceId);
            table.Add(
                isWhole ? replica.Id : Text.ShortId(replica.Id), Text.Name(replica),
                hostnames.GetValueOrDefault(replica.NodeId, ""), Text.State(replica),
                Text.Age(PsCommand.Since(replica)),
                Text.Image(replica.Spec?.Container), service is null ? "" : Text.Ports(service.Spec),
                Text.Reason(replica));
            table.Describe(() => ReplicaContainers.FactsOf(replica, service, isWhole) with { Key = replica.Id });
        }
        return table;
    }
}
