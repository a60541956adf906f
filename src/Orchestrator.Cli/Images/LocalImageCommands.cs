using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Registries;
using Orchestrator.Model;

namespace Orchestrator.Cli.Images;

/// <summary>Implements the commands for images of this machine. Commands that only use a registry are in <see
/// cref="ImageCommands"/>.</summary>
internal static class LocalImageCommands
{
    public static IEnumerable<Command> All(Shell shell) =>
    [
        ImageListCommand.Create(shell, "ls"), Pull(shell, "pull"), Load(shell), Tag(shell), Remove(shell, "rm"),
        Prune(shell), Inspect(shell), HistoryCommand.Create(shell), ArchiveCommands.Save(shell),
        FsckCommand.Create(shell),
    ];

    /// <summary>Returns the commands that also exist without the word "image", as in Docker: `orc pull` is the same as
    /// `orc image pull`.</summary>
    public static IEnumerable<Command> Verbs(Shell shell) =>
    [
        ImageListCommand.Create(shell, "images"), Pull(shell, "pull"), ImageCommands.Push(shell), Tag(shell),
        Remove(shell, "rmi"), HistoryCommand.Create(shell), ArchiveCommands.Save(shell), Load(shell),
        ImportCommand.Create(shell),
    ];

    public static Command Pull(Shell shell, string verb)
    {
        var reference = new Argument<string>("IMAGE") { Description = "[REGISTRY/]REPOSITORY[:TAG]" };
        var quiet = Flag.Switch("--quiet", "no progress", "-q");
        var platform = Flag.Platform("platform of the image [this machine's]");
        return shell.On(
            new Command(verb, "Pull an image to this machine") { reference, platform, quiet },
            async (session, parse, cancellation) =>
        {
            var answer = await LocalImageFlow.PullAsync(
                session, parse.GetRequiredValue(reference), onlyIfMissing: false, parse.GetValue(quiet), cancellation,
                parse.GetValue(platform));
            session.Error.WriteLine(answer.WasHere ? "the image is up to date" : "pulled");
            session.Out.WriteLine(answer.Image.Digest);
            return ExitCode.Done;
        });
    }

    public static Command Remove(Shell shell, string verb)
    {
        var names = Names();
        var force = Flag.Switch("--force", "ignored: an image in use is never removed", "-f");
        var command = new Command(verb, "Untag images of this machine, and remove images without another name")
        {
            names, force,
        };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.AskAgentAsync(new LocalRemovals
        {
            Images = { parse.GetRequiredValue(names).Select(name => new RemoveImageRequest { Name = name }) },
        });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            foreach (var name in parse.GetRequiredValue(names))
            {
                var answer = await session.Images.RemoveAsync(new RemoveImageRequest { Name = name, Force = parse.GetValue(force) }, cancellationToken: cancellation);
                foreach (var untagged in answer.Untagged)
                    session.Out.WriteLine($"untagged: {untagged}");
                foreach (var removed in answer.Removed)
                    session.Out.WriteLine($"removed: {removed}");
            }
            return ExitCode.Done;
        });
    }

    private static Command Load(Shell shell)
    {
        var archive = new Argument<string?>("ARCHIVE")
        {
            Description = "archive from `docker save`, or a tar of an OCI layout [standard input]",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var input = Flag.Text("--input", "FILE", "the archive", "-i");
        var platform = Flag.Platform("platform to load [this machine's]");
        return shell.On(
            new Command("load", "Load the images of an archive") { archive, input, platform },
            async (session, parse, cancellation) =>
        {
            var path = parse.GetValue(input) ?? parse.GetValue(archive);
            if (path is not null && !File.Exists(path))
                throw new RefusedException($"there is no file {path}", ExitCode.Usage);
            await using var file = path is null ? session.Streams.In : File.OpenRead(path);
            foreach (var image in await LocalImageFlow.LoadAsync(
                session, file, cancellation, parse.GetValue(platform)))
                session.Out.WriteLine($"loaded: {string.Join(", ", image.References.DefaultIfEmpty(image.Digest))}");
            return ExitCode.Done;
        });
    }

    private static Command Tag(Shell shell)
    {
        var source = new Argument<string>("IMAGE") { Description = "name, digest, or its first characters" };
        var target = new Argument<string>("NAME") { Description = "new name" };
        return shell.On(
            new Command("tag", "Add a name to an image of this machine") { source, target },
            async (session, parse, cancellation) =>
        {
            await session.Images.TagAsync(new TagImageRequest { Source = parse.GetRequiredValue(source), Target = parse.GetRequiredValue(target) }, cancellationToken: cancellation);
            return ExitCode.Done;
        });
    }

    private static Command Inspect(Shell shell)
    {
        var names = Names();
        var format = Flag.Text("--format", "TEMPLATE", "print only this, for example '{{.Config.Cmd}}'", "-f");
        return shell.On(new Command("inspect", "Show everything about images, as JSON") { names, format }, async (session, parse, cancellation) =>
        {
            var found = new System.Text.Json.Nodes.JsonArray();
            foreach (var name in parse.GetRequiredValue(names))
                found.Add((System.Text.Json.Nodes.JsonNode)DockerJson.Of(await session.Images.InspectAsync(new ImageName { Name = name }, cancellationToken: cancellation)));
            if (parse.GetValue(format) is not { } template)
                session.Out.Write(JsonOutput.Text(found));
            else
                foreach (var one in found)
                    session.Out.WriteLine(Template.Render(template, one!));
            return ExitCode.Done;
        });
    }

    private static Command Prune(Shell shell)
    {
        var all = Flag.Switch("--all", "also remove named images that no container uses", "-a");
        var force = Flag.Switch("--force", "do not ask before all nodes are pruned", "-f");
        var filters = Flag.Many("--filter", "NAME=VALUE", "filter: dangling, label, until");
        var command = new Command("prune", "Remove images without a name, here or else on all nodes")
            { all, filters, force };
        PruneImagesRequest RequestOf(ParseResult parse) =>
            new PruneImagesRequest { All = parse.GetValue(all), Filters = { parse.GetValue(filters) ?? [] } };
        async Task DryRunAsync(DryRun dryRun, ParseResult parse) =>
            await (await Machines.FindAsync(dryRun.Session, false, dryRun.Stop))
                .ListAsync(dryRun, new LocalRemovals { PruneImages = RequestOf(parse) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var (request, machines) = (RequestOf(parse), await Machines.FindAsync(session, false, cancellation));
            await ConsentOptions.ConfirmPruneAsync(session, parse.GetValue(force), cancellation);
            foreach (var hostname in machines.Visit())
            {
                await CheckFiltersAsync(session, request.Filters, cancellation);
                var answer = await session.Images.PruneAsync(request, cancellationToken: cancellation);
                foreach (var removed in answer.Removed)
                    session.Out.WriteLine(removed);
                session.Error.WriteLine($"{hostname}{(hostname is null ? "" : ": ")}{answer.Removed.Count} removed, "
                    + $"{Amount.Bytes(answer.Bytes)} freed");
            }
            return machines.EndPrune();
        });
    }

    /// <summary>Refuses filters that the agent would ignore, because a prune would then remove too much.</summary>
    public static async Task CheckFiltersAsync(
        Session session, IReadOnlyList<string> filters, CancellationToken cancellation)
    {
        if (filters.Count > 0)
            await ImageListCommand.ListAsync(session, filters, cancellation);
    }

    private static Argument<string[]> Names() => new("IMAGE")
    {
        Description = "names or digests; the first characters of a digest are enough",
        Arity = ArgumentArity.OneOrMore,
    };
}
