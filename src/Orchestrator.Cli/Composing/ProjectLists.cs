using System.CommandLine;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose ls</c>, <c>images</c>, <c>volumes</c> and <c>stats</c>.</summary>
internal static class ProjectLists
{
    public static Command Projects(Shell shell)
    {
        var all = Flag.Switch("--all", "include projects in which nothing runs", "-a");
        return shell.OnList(new Command("ls", "List the projects") { all }, async (session, parse, stop) =>
        {
            var listed = await ListedReplicas.GetAsync(session, new ListReplicasRequest(), stop);
            var replicas = listed.Replicas.ToLookup(replica => replica.Stack, ReplicaContainers.StateOf);
            var table = new Table("NAME", "STATUS") { IsJsonArray = true };
            foreach (var stack in listed.Services.Values.Where(service => service is { Run: null, Down: false })
                .Select(service => service.Stack).Distinct().Order(StringComparer.Ordinal)
                .Where(stack => parse.GetValue(all) || replicas[stack].Any(state => state != LocalState.LocalExited)))
                table.Add(stack, string.Join(", ", replicas[stack].CountBy(ContainerWords.State)
                    .Select(count => $"{count.Key}({count.Value})").Order().DefaultIfEmpty("exited(0)")));
            return Show(session, table);
        });
    }

    public static Command Images(Shell shell) => Create(
        shell, new Command("images", "List the images of the replicas"), (session, _, project, _) =>
        {
            var table = new Table("CONTAINER", "REPOSITORY", "TAG", "IMAGE ID") { IsJsonArray = true };
            foreach (var replica in PsCommand.InOrder(project.Replicas)
                .Where(replica => project.Chosen.Any(service => service.Id == replica.ServiceId)))
                AddImage(table, replica, session.Listing.IsWhole);
            return Task.FromResult(Show(session, table));
        });

    public static Command Volumes(Shell shell) => Create(
        shell, new Command("volumes", "List the volumes of the services"), async (session, _, project, stop) =>
        {
            var users = project.Chosen.Select(service => service.Id).ToList();
            var volumes = (await ClusterVolumes.ListAsync(session, [], sizes: false, stop))
                .Where(volume => volume.Stack == project.Stack && !DataPaths.IsPath(volume.Name))
                .Where(volume => project.IsWhole || volume.Services.Concat(volume.UsedBy).Any(user => users.Exists(
                    id => user == id || user.StartsWith($"{id}.", StringComparison.Ordinal)))).ToList();
            return session.Show(() => ClusterVolumes.Json(volumes, []), () => ClusterVolumes.Table(volumes, false));
        });

    public static Command Stats(Shell shell)
    {
        var once = Flag.Switch("--no-stream", "print the current values once");
        var all = Flag.Switch("--all", "include runs", "-a");
        var command = new Command("stats", "Show the resource usage of the replicas every second") { once, all };
        var stored = new StoredLoad();
        stored.AddTo(command);
        return Create(shell, command, async (session, parse, project, stop) =>
        {
            if (stored.IsAsked(parse))
                return await stored.ShowAsync(
                    session, parse, project.Chosen.Select(service => Subjects.OfService(service.Id)), stop);
            var names = project.Chosen.Select(service => service.Name).ToList();
            var running = project.Replicas.Where(replica => replica.State() == ReplicaState.Running
                && names.Contains(parse.GetValue(all) ? ReplicaContainers.ServiceOf(replica) : replica.Service));
            var request = new StatsRequest
            {
                Stream = !parse.GetValue(once), Names = { running.Select(replica => replica.ServiceId).Distinct() },
            };
            session.UseClusterAsEngine();
            // A request without names would mean all stacks.
            if (request.Names.Count == 0)
                StatsCommand.Show(session, new StatsResponse(), clears: false);
            else
                await StatsCommand.FollowAsync(session, request, stop);
            return ExitCode.Done;
        });
    }

    private static Command Create(
        Shell shell, Command command, Func<Session, ParseResult, DeployedProject, CancellationToken, Task<int>> run)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        command.Add(services);
        return shell.OnList(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            return await run(
                session, parse, names is [] ? project with { Chosen = project.Find([]), IsWhole = true } : project,
                stop);
        });
    }

    private static void AddImage(Table table, Replica replica, bool isWhole)
    {
        var container = ReplicaContainers.Of(replica, null);
        var image = ImageReference.TryParse(container.Spec.Container.Image, out var parsed, out _) ? parsed : null;
        var (repository, tag) = (image?.ShortName ?? "<none>", image?.Tag ?? "<none>");
        var id = container.ImageDigest.Split(':')[^1];
        table.Add(container.Name, repository, tag, isWhole ? id : Text.ShortId(id));
        var fields = new JsonObject
        {
            ["ID"] = container.ImageDigest, ["ContainerName"] = container.Name, ["Repository"] = repository,
            ["Tag"] = tag,
        };
        table.Describe(() => new RowFacts(fields) { Key = id });
    }

    // These lists have no JSON of our own.
    private static int Show(Session session, Table table)
    {
        session.Listing = session.Listing with { Format = session.Listing.Format ?? (session.Json ? "json" : null) };
        return session.Show(() => new JsonArray(), () => table);
    }
}
