using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

internal static class DrainCommand
{
    public static Command Create(Shell shell)
    {
        var names = new Argument<string[]>("NODE") { Description = "hostnames or ids", Arity = ArgumentArity.OneOrMore };
        var wait = new Option<bool>("--wait")
        {
            Description = "wait until the nodes are empty, and show which replicas remain and why",
        };
        var deadline = OptionParsing.Duration(
            "--deadline", Timeout.InfiniteTimeSpan,
            "stop the remaining replicas after this time, even without a replacement [none]");
        var moves = Flag.Switch("--move-volumes", "move the data with its services, which is the default");
        var leaves = Flag.Switch("--leave-volumes", "move no data; its services stop until you activate the node");
        var consent = new ConsentOptions();
        var command = new Command(
            "drain", "Move all replicas and their data away from nodes")
            { names, wait, deadline, moves, leaves };
        consent.AddTo(command);
        var dryRun = DryRunOption.AddTo(command, "tell what would become of each service, and change nothing");
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var nodes = parse.GetRequiredValue(names);
            if (parse.GetValue(moves) && parse.GetValue(leaves))
                throw new RefusedException($"{moves.Name} and {leaves.Name} cannot be used together", ExitCode.Usage);
            var drain = new ForecastDrainRequest { Nodes = { nodes }, LeavesVolumes = parse.GetValue(leaves) };
            if (parse.GetValue(deadline) is var limit && limit >= TimeSpan.Zero)
                drain.DeadlineMs = (long)limit.TotalMilliseconds;
            if (parse.GetValue(dryRun))
                return await DrainForecast.ShowAsync(session, drain, consent.Read(parse), cancellation);
            await DrainAsync(session, parse, consent, drain, cancellation);
            await WarnOfLastAsync(session, cancellation);
            return parse.GetValue(wait) ? await new DrainWait(session, nodes).RunAsync(cancellation) : ExitCode.Done;
        });
    }

    private static async Task DrainAsync(
        Session session, ParseResult parse, ConsentOptions consent, ForecastDrainRequest drain,
        CancellationToken cancellation)
    {
        var forecast = await DrainForecast.TryWarnAsync(session, drain, cancellation);
        if (consent.Asks(session, parse) && DrainForecast.HasOutage(forecast))
            await ConsentOptions.ConfirmAsync(session, "Drain anyway?", cancellation);
        foreach (var (index, name) in drain.Nodes.Index())
        {
            var request = new UpdateNodeRequest
            {
                Node = name, Availability = Availability.Drain,
                IsForeseen = forecast is not null, LeavesVolumes = drain.LeavesVolumes,
                DrainedToo = { drain.Nodes.Skip(index + 1) },
            };
            if (drain.HasDeadlineMs)
                request.DrainDeadlineMs = drain.DeadlineMs;
            var answer = await consent.CallAsync(
                session, parse, request.Accept,
                () => session.Api.UpdateNodeAsync(request, cancellationToken: cancellation).ResponseAsync,
                cancellation);
            session.Warn(answer.Warnings);
            var end = drain.HasDeadlineMs
                ? $"; those still there after {Amount.Seconds(drain.DeadlineMs)} will be stopped" : "";
            session.Out.WriteLine($"node {name} is drained: {DrainForecast.Describe(forecast)}{end}");
        }
        foreach (var name in drain.LeavesVolumes ? [] : drain.Nodes)
            await AwaitVolumesAsync(session, name, cancellation);
    }

    private static async Task AwaitVolumesAsync(Session session, string node, CancellationToken cancellation)
    {
        using var call = session.Api.MoveVolumesAway(
            new MoveVolumesAwayRequest { Node = node }, cancellationToken: cancellation);
        var views = new Dictionary<string, TransferView>();
        await foreach (var now in call.ResponseStream.ReadAllAsync(cancellation))
        {
            views.TryAdd(now.Volume, new TransferView(session, now.Volume));
            views[now.Volume].ShowOne(now);
        }
    }

    private static async Task WarnOfLastAsync(Session session, CancellationToken cancellation)
    {
        var all = (await session.Api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes;
        if (all.Count > 0 && !all.Any(node => node.Answers() && node.Availability == Availability.Active))
            session.Warn(["no worker takes replicas now, so the services stop; `orc node activate` ends a drain"]);
    }
}
