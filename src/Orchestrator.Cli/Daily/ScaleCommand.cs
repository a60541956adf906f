using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;

namespace Orchestrator.Cli.Daily;

/// <summary>Implements <c>orc scale</c>, which is <c>orc service scale</c> with the words of Docker.</summary>
internal static class ScaleCommand
{
    public static Command Create(Shell shell)
    {
        var pairs = new Argument<string[]>("SERVICE=REPLICAS")
        {
            Description = "services with their numbers of replicas, which hold until the next apply",
            Arity = ArgumentArity.OneOrMore,
        };
        var (consent, waiting) = (new ConsentOptions(), new WaitOptions(waitsByDefault: true));
        var command = new Command("scale", "Change the number of replicas of services") { pairs };
        consent.AddTo(command);
        waiting.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var asked = ReadPairs(parse.GetRequiredValue(pairs));
            var known = await ServiceNames.ReadAsync(session, cancellation);
            var found = asked.ConvertAll(pair => (Status: FindService(known, pair.Name), pair.Count));
            var revision = 0UL;
            foreach (var (status, count) in found)
                revision = await ServiceCommands.ScaleAsync(session, parse, consent, status, count, cancellation);
            var exitCode = await ServiceWaits.RunAsync(
                found.Select(each => each.Status.Service), revision,
                (stack, change) => waiting.WaitAsync(session, parse, stack, change, cancellation));
            foreach (var (status, count) in found.Where(each => each.Count < each.Status.Asked))
                await NoteStoppingAsync(session, status.Service, count, cancellation);
            return exitCode;
        });
    }

    private static async Task NoteStoppingAsync(Session session, Service service, int count, CancellationToken stop)
    {
        var request = new ListReplicasRequest { Stack = service.Stack, Service = service.Id };
        var left = (await session.Api.ListReplicasAsync(request, cancellationToken: stop)).Replicas
            .Where(replica => replica.ServiceId == service.Id && replica.IsLive() && replica.Slot > count);
        if (string.Join(", ", left.OrderBy(replica => replica.Slot).Select(Text.Name)) is [_, ..] names)
            session.Note($"still stopping: {names}; `orc ps {service.Id}` shows the end");
    }

    private static List<(string Name, int Count)> ReadPairs(string[] words) =>
        words is [var name, var count] && !name.Contains('=', StringComparison.Ordinal)
            ? [ServiceCommands.ReadScale($"{name}={count}")] : [.. words.Select(ServiceCommands.ReadScale)];

    private static ServiceStatus FindService(ServiceNames known, string name) => known.Find(name) switch
    {
        { IsStack: false } service => service.Services[0],
        var stack => throw new RefusedException(
            $"{name} is a stack; name one of its services, such as {stack.Services[0].Service.Id}", ExitCode.Usage),
    };
}
