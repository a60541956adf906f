using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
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
        var consent = new ConsentOptions();
        var command = new Command(
            "drain", "Move all replicas away from nodes: each one starts elsewhere before it stops here")
            { names, wait, deadline };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var nodes = parse.GetRequiredValue(names);
            var limit = parse.GetValue(deadline);
            foreach (var name in nodes)
            {
                var request = new UpdateNodeRequest { Node = name, Availability = Availability.Drain };
                request.Asks = consent.Asks(session, parse);
                if (limit >= TimeSpan.Zero)
                    request.DrainDeadlineMs = (long)limit.TotalMilliseconds;
                var answer = await consent.CallAsync(
                    session, parse, request.Accept,
                    () => session.Api.UpdateNodeAsync(request, cancellationToken: cancellation).ResponseAsync,
                    cancellation);
                session.Warn(answer.Warnings);
                session.Out.WriteLine($"node {name} is drained: its replicas are being replaced elsewhere"
                    + (limit >= TimeSpan.Zero
                        ? $"; those still there after {Amount.Seconds((long)limit.TotalMilliseconds)} will be stopped"
                        : ""));
            }
            await WarnOfLastAsync(session, cancellation);
            return parse.GetValue(wait) ? await new DrainWait(session, nodes).RunAsync(cancellation) : ExitCode.Done;
        });
    }

    private static async Task WarnOfLastAsync(Session session, CancellationToken cancellation)
    {
        var all = (await session.Api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes;
        if (all.Count > 0 && !all.Any(node => node.Answers() && node.Availability == Availability.Active))
            session.Warn(["no worker takes replicas now, so the services stop; `orc node activate` ends a drain"]);
    }
}
