using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Daily;

/// <summary>Implements <c>orc events</c>. Without a name, a machine with an agent shows its own events.</summary>
internal static class ClusterEventsCommand
{
    public static Command Create(Shell shell)
    {
        var name = new Argument<string?>("SERVICE|STACK")
        {
            Description = $"{ServiceNames.Help}. Without one, a machine with an agent shows its own events",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var (since, until, filters) = EventsCommand.CreateOptions();
        var all = Flag.Switch("--cluster", "show the events of the whole cluster");
        var format = EventsCommand.FormatOption();
        var command = new Command("events", "Show applies, crashes, moves and alerts, and follow new ones")
        {
            name, since, until, filters, all, format,
        };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var (asked, isWhole) = (parse.GetValue(name), parse.GetValue(all));
            var (sinceMs, untilMs) = (parse.GetValue(since), parse.GetValue(until));
            session.Listing = new Listing { Format = parse.GetValue(format) };
            var wanted = parse.GetValue(filters) ?? [];
            if (asked is null && !isWhole && !session.IsLaptop)
                return await EventsCommand.ShowAsync(session, sinceMs, untilMs, wanted, cancellation);
            if (wanted.Length > 0)
                throw new RefusedException(
                    "--filter works only for the events of this machine; name a service or a stack", ExitCode.Usage);
            var known = await ServiceNames.ReadAsync(session, cancellation);
            var named = asked is not null ? known.Find(asked) : isWhole ? null : known.TryFind("");
            await new EventFeed(session, named).ShowAsync(sinceMs, untilMs, cancellation);
            return ExitCode.Done;
        });
    }
}
