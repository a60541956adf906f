using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc inspect`, which prints the details of containers, volumes and images of this
/// machine.</summary>
internal static class InspectCommands
{
    public static Command Inspect(Shell shell)
    {
        var names = new Argument<string[]>("NAME") { Description = "containers, volumes or images of this machine", Arity = ArgumentArity.OneOrMore };
        var (format, type) = (FormatOption(), TypeOption());
        return shell.On(new Command("inspect", "Show everything about containers, volumes or images of this machine, as JSON") { names, format, type }, async (session, parse, cancellation) =>
        {
            var (found, kind) = (new JsonArray(), parse.GetValue(type) ?? "");
            foreach (var name in parse.GetRequiredValue(names))
                found.Add((JsonNode?)await FindAsync(session, name, kind, cancellation)
                    ?? throw new RefusedException(DescribeMissing(name, kind)));
            return Print(session, found, parse.GetValue(format));
        });
    }

    public static Option<string?> FormatOption() => Flag.Text(
        "--format", "TEMPLATE", "print only this, for example '{{.State.Status}}'", "-f");

    public static Option<string?> TypeOption() =>
        Flag.Text("--type", "container|volume|image", "inspect only this kind");

    public static string DescribeMissing(string name, string type) =>
        $"this machine has no {(type.Length > 0 ? type : "container, volume or image")} \"{name}\"";

    public static int Print(Session session, JsonArray found, string? template)
    {
        if (template is null)
            session.Out.Write(JsonOutput.Text(found));
        else
            foreach (var one in found)
                session.Out.WriteLine(Template.Render(template, one!));
        return ExitCode.Done;
    }

    public static Command Top(Shell shell, bool withReplicas)
    {
        var name = ContainerCommands.Name();
        var command = new Command("top", $"List the processes of a container{(withReplicas ? " or replica" : "")}");
        command.Add(name);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            if (withReplicas)
                await LocalStreams.ChooseEngineAsync(session, parse.GetRequiredValue(name), cancellation);
            var answer = await session.Containers.TopAsync(new LocalName { Name = parse.GetRequiredValue(name) }, cancellationToken: cancellation);
            return session.Show(() => JsonOutput.Of(answer), () => TableOf(answer));
        });
    }

    public static Table TableOf(TopResponse answer)
    {
        var table = new Table([.. answer.Titles]);
        foreach (var process in answer.Processes)
            table.Add([.. process.Fields]);
        return table;
    }

    public static Command Port(Shell shell)
    {
        var name = ContainerCommands.Name();
        var port = new Argument<string?>("PORT") { Description = "PORT[/udp] of the container", Arity = ArgumentArity.ZeroOrOne };
        return shell.On(new Command("port", "List the published ports of a container") { name, port }, async (session, parse, cancellation) =>
        {
            var container = await session.Containers.InspectAsync(new LocalName { Name = parse.GetRequiredValue(name) }, cancellationToken: cancellation);
            var wanted = parse.GetValue(port) is { } text ? text.Contains('/', StringComparison.Ordinal) ? text : text + "/tcp" : null;
            var ports = container.Ports.Where(_ => ContainerWords.HasProcess(container))
                .Where(p => wanted is null || ContainerWords.Target(p) == wanted).ToList();
            if (wanted is not null && ports.Count == 0)
                throw new RefusedException($"container {container.Name} publishes no port {wanted}");
            foreach (var published in ports)
            {
                var target = wanted is null ? ContainerWords.Target(published) + " -> " : "";
                session.Out.WriteLine(target + ContainerWords.Published(published));
            }
            return ExitCode.Done;
        });
    }

    public static Command Changes(Shell shell)
    {
        var name = ContainerCommands.Name();
        return shell.On(
            new Command("diff", "List changed files of a container: A added, C changed, D deleted") { name },
            async (session, parse, cancellation) =>
        {
            var answer = await session.Containers.ChangesAsync(new LocalName { Name = parse.GetRequiredValue(name) }, cancellationToken: cancellation);
            if (session.Json)
                session.Out.Write(JsonOutput.Text(JsonOutput.Of(answer)));
            else
                foreach (var change in answer.Changes)
                    session.Out.WriteLine($"{(change.Kind == FileChangeKind.Modified ? 'C' : change.Kind == FileChangeKind.Added ? 'A' : 'D')} {Text.OneLine(change.Path)}");
            return ExitCode.Done;
        });
    }

    /// <summary>Returns null if this machine has nothing of that name.</summary>
    public static async Task<JsonObject?> FindAsync(
        Session session, string name, string type, CancellationToken cancellation)
    {
        if (type is "" or "container" && await TryAsync(() => session.Containers.InspectAsync(new LocalName { Name = name }, cancellationToken: cancellation).ResponseAsync) is { } container)
            return DockerJson.Of(container);
        if (type is "" or "volume" && await TryAsync(() => session.Volumes.InspectAsync(new VolumeName { Name = name }, cancellationToken: cancellation).ResponseAsync) is { } volume)
            return DockerJson.Of(volume);
        if (type is "" or "image" && await TryAsync(() => session.Images.InspectAsync(new ImageName { Name = name }, cancellationToken: cancellation).ResponseAsync) is { } image)
            return DockerJson.Of(image);
        return null;
    }

    private static async Task<T?> TryAsync<T>(Func<Task<T>> ask) where T : class
    {
        try
        {
            return await ask();
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }
}
