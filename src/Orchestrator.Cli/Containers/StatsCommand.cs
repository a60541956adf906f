using System.CommandLine;
using System.Globalization;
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
        if (withReplicas)
            command.Add(cluster);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var request = new StatsRequest { Stream = !parse.GetValue(once), All = parse.GetValue(all) };
            request.Names.AddRange(parse.GetValue(names) ?? []);
            if (withReplicas)
                await ChooseEngineAsync(session, parse.GetValue(cluster), request.Names.FirstOrDefault(), cancellation);
            await FollowAsync(session, request, cancellation);
            return ExitCode.Done;
        });
    }

    private static async Task FollowAsync(Session session, StatsRequest request, CancellationToken cancellation)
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

    private static void Show(Session session, StatsResponse picture, bool clears)
    {
        if (clears && session.Streams.Terminal && !session.Json)
            session.Out.Write("\u001b[H\u001b[2J");
        session.Warn(picture.Warnings);
        session.Show(() => JsonOutput.Of(picture), () => Table(picture));
    }

    private static async Task ChooseEngineAsync(
        Session session, bool wantsCluster, string? name, CancellationToken cancellation)
    {
        if (wantsCluster || (name is null && session.HasContext && session.FindEngineObstacle() is not null))
            session.UseClusterAsEngine();
        else if (name is not null)
            await LocalStreams.ChooseEngineAsync(session, name, cancellation);
    }

    private static Table Table(StatsResponse picture)
    {
        var table = new Table("CONTAINER ID", "NAME", "CPU %", "MEM USAGE / LIMIT", "NET I/O", "BLOCK I/O", "PIDS");
        foreach (var container in picture.Containers)
            table.Add(
                Text.ShortId(container.Id), container.Name, string.Create(CultureInfo.InvariantCulture, $"{container.CpuPercent:0.00}%"),
                $"{Amount.Bytes(container.MemoryBytes)} / {Amount.Bytes(container.MemoryLimitBytes)}",
                $"{Amount.Bytes(container.NetworkReceivedBytes)} / {Amount.Bytes(container.NetworkSentBytes)}",
                $"{Amount.Bytes(container.ReadBytes)} / {Amount.Bytes(container.WrittenBytes)}", container.Pids.ToString(CultureInfo.InvariantCulture));
        return table;
    }
}
