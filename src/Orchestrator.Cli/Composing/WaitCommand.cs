using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose wait</c>.</summary>
internal static class WaitCommand
{
    public static Command Create(Shell shell)
    {
        var services = ServiceChoice.Argument("the services");
        services.Arity = ArgumentArity.OneOrMore;
        var down = Flag.Switch("--down-project", "then do as `down` does");
        var command = new Command("wait", "Wait until the replicas of services end, and return their exit code")
        {
            services, down,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var compose = new ComposeOptions();
            var project =
                await DeployedProject.ReadAsync(session, parse, compose, parse.GetRequiredValue(services), stop);
            var ended = await AwaitEndsAsync(session, project, stop);
            foreach (var replica in ended)
                session.Out.WriteLine(
                    $"container \"{replica.Id}\" exited with status code {ReplicaFeed.ExitCodeOf(replica)}");
            if (parse.GetValue(down))
                await (await DeployedProject.ReadAsync(session, parse, compose, [], stop))
                    .StopAsync(session, isDown: true, null, stop);
            return ended.Select(ReplicaFeed.ExitCodeOf).LastOrDefault(code => code != ExitCode.Done);
        });
    }

    // A replica that has ended before this command counts, too, so that a quick test is not missed.
    private static async Task<List<Replica>> AwaitEndsAsync(
        Session session, DeployedProject project, CancellationToken stop)
    {
        var awaited = (await ReplicaFeed.ListAsync(session, project.Stack, stop))
            .Where(replica => project.Chosen.Any(service => service.Id == replica.ServiceId))
            .GroupBy(replica => (replica.ServiceId, replica.Slot))
            .Select(slot => slot.MaxBy(replica => replica.CreatedRevision)!).ToList();
        if (awaited.Count == 0)
            throw new RefusedException("these services have no replicas; `orc compose up -d` starts them");
        await foreach (var replicas in ReplicaFeed.FollowAsync(session, project.Stack, stop))
        {
            awaited = awaited.ConvertAll(known => !known.IsLive() ? known
                : replicas.FirstOrDefault(replica => replica.Id == known.Id)
                ?? throw new RefusedException($"{Text.Name(known)} was removed before its exit code was known"));
            if (!awaited.Exists(replica => replica.IsLive()))
                break;
        }
        return awaited;
    }
}
