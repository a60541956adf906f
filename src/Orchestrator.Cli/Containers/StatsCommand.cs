using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Containers;

internal static class StatsCommand
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    public static Command Create(Shell shell, bool withReplicas)
    {
        var names = ContainerCommands.Names(ArgumentArity.ZeroOrMore);
        var once = Flag.Switch("--no-stream", "print the current values once");
        var all = Flag.Switch("--all", "include stopped containers", "-a");
        var cluster = Flag.Switch("--cluster", "show replicas of the cluster, also if this machine has an agent");
        var subject = withReplicas ? "containers, replicas or services" : "this machine's containers";
        var command = new Command("stats", $"Show the resource usage of {subject} every second") { names, once, all };
        var stored = new StoredLoad();
        if (withReplicas)
        {
            command.Add(cluster);
            stored.AddTo(command);
        }
        return shell.OnList(command, async (session, parse, cancellation) =>
        {
            if (withReplicas && stored.IsAsked(parse) && shell.Project is { } view)
                return await stored.ShowAsync(
                    session, parse, await view.FindSubjectsAsync(session, parse.GetValue(names) ?? [], cancellation),
                    cancellation);
            var request = new StatsRequest { Stream = !parse.GetValue(once), All = parse.GetValue(all) };
            request.Names.AddRange(parse.GetValue(names) ?? []);
            if (withReplicas)
                await ChooseEngineAsync(session, parse.GetValue(cluster), request.Names.FirstOrDefault(), cancellation);
            for (var i = 0; i < request.Names.Count && session.IsRelayed && shell.Project is { } project; i++)
                request.Names[i] = await project.CompleteAsync(session, request.Names[i], cancellation);
            await FollowAsync(session, request, cancellation);
            return ExitCode.Done;
        });
    }

    public static async Task FollowAsync(Session session, StatsRequest request, CancellationToken cancellation)
    {
        var (hasBegun, isInterrupted) = (false, false);
        while (true)
            try
            {
                using var call = session.Containers.Stats(request, cancellationToken: cancellation);
                await foreach (var picture in call.ResponseStream.ReadAllAsync(cancellation))
                {
                    Show(session, picture, clears: request.Stream);
                    (hasBegun, isInterrupted) = (request.Stream, false);
                }
                return;
            }
            catch (RpcException e) when (hasBegun && session.IsRelayed && ServerChannel.IsServersFault(e))
            {
                if (!isInterrupted)
                    session.Warn([$"{CallFailures.Describe(e)}; the statistics go on when a server answers"]);
                isInterrupted = true;
                session.MoveOn();
                await Task.Delay(s_pause, cancellation);
            }
    }

    public static void Show(Session session, StatsResponse picture, bool clears)
    {
        if (clears && session.Streams.Terminal && !session.Json)
            session.Out.Write("\u001b[H\u001b[2J");
        session.Warn(picture.Warnings);
        session.Show(() => JsonOutput.Of(picture), () => Table(picture, session.Listing.IsWhole));
    }

    private static async Task ChooseEngineAsync(
        Session session, bool wantsCluster, string? name, CancellationToken cancellation)
    {
        if (wantsCluster || (name is null && session.HasContext && session.FindEngineObstacle() is not null))
            session.UseClusterAsEngine();
        else if (name is not null)
            await LocalStreams.ChooseEngineAsync(session, name, cancellation);
    }

    private static Table Table(StatsResponse picture, bool isWhole)
    {
        var table = new Table("CONTAINER ID", "NAME", "CPU %", "MEM USAGE / LIMIT", "NET I/O", "BLOCK I/O", "PIDS");
        foreach (var container in picture.Containers)
        {
            var fields = new JsonObject
            {
                ["ID"] = isWhole ? container.Id : Text.ShortId(container.Id), ["Name"] = container.Name,
                ["CPUPerc"] = Percent(container.CpuPercent),
                ["MemUsage"] = Pair(container.MemoryBytes, container.MemoryLimitBytes),
                ["NetIO"] = Pair(container.NetworkReceivedBytes, container.NetworkSentBytes),
                ["BlockIO"] = Pair(container.ReadBytes, container.WrittenBytes), ["PIDs"] = $"{container.Pids}",
            };
            table.Add([.. fields.Select(field => (string)field.Value!)]);
            fields["MemPerc"] = Percent(100.0 * container.MemoryBytes / Math.Max(1, container.MemoryLimitBytes));
            fields["Container"] = container.Name;
            table.Describe(() => new RowFacts(fields));
        }
        return table;
    }

    private static string Percent(double value) => string.Create(CultureInfo.InvariantCulture, $"{value:0.00}%");

    private static string Pair(long first, long second) => $"{Amount.Bytes(first)} / {Amount.Bytes(second)}";
}
