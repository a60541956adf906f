using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements the commands that list containers and remove stopped ones.</summary>
internal static class ListCommands
{
    public static Command List(Shell shell)
    {
        var options = new PsOptions();
        var command = new Command("ls", "List containers of this machine") { Aliases = { "list", "ps" } };
        options.AddTo(command);
        return shell.OnList(command, async (session, parse, stop) =>
            Show(session, await ListAsync(session, options, parse, stop)));
    }

    public static async Task<List<LocalContainer>> ListAsync(
        Session session, PsOptions options, ParseResult parse, CancellationToken stop)
    {
        var request = new ListLocalRequest { All = options.HasEnded(parse), Filters = { session.TakeFilters() } };
        var answer = await session.Containers.ListAsync(request, cancellationToken: stop);
        return [.. answer.Containers.Take(options.CountOf(parse) ?? int.MaxValue)];
    }

    public static Command Prune(Shell shell)
    {
        var filters = Flag.Many("--filter", "NAME=VALUE", "filter: label, until");
        var force = Flag.Switch("--force", "ignored: the command asks no question", "-f");
        var command = new Command("prune", "Remove all stopped containers of this machine") { filters, force };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.AskAgentAsync(new LocalRemovals
        {
            PruneContainers = new PruneLocalRequest { Filters = { parse.GetValue(filters) ?? [] } },
        });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var request = new PruneLocalRequest();
            request.Filters.AddRange(parse.GetValue(filters) ?? []);
            var answer = await session.Containers.PruneAsync(request, cancellationToken: cancellation);
            foreach (var id in answer.Ids)
                session.Out.WriteLine(id);
            session.Error.WriteLine($"{answer.Ids.Count} removed, {Amount.Bytes(answer.Bytes)} freed");
            return ExitCode.Done;
        });
    }

    public static int Show(Session session, IReadOnlyList<LocalContainer> containers) => session.Show(
        () => JsonOutput.List(containers, JsonOutput.Of), () => Table(containers, session.Listing.IsWhole));

    private static Table Table(IEnumerable<LocalContainer> containers, bool whole)
    {
        var table = new Table("CONTAINER ID", "NAME", "IMAGE", "COMMAND", "CREATED", "STATUS", "PORTS");
        foreach (var container in containers)
        {
            table.Add(
                whole ? container.Id : Text.ShortId(container.Id), container.Name, container.Spec.Container.Image,
                ContainerRows.CommandOf(container, whole), Text.Age(container.CreatedMs) + " ago",
                ContainerWords.Status(container), ContainerWords.Ports(container));
            table.Describe(() => ContainerRows.FactsOf(container, whole));
        }
        return table;
    }
}
