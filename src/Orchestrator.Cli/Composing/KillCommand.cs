using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose kill</c>. SIGKILL and SIGTERM stop the service, because the cluster would
/// otherwise replace its replicas.</summary>
internal sealed class KillCommand
{
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [those of the files]");
    private readonly Option<string?> _signal = Flag.Text("--signal", "SIGNAL", "the signal [KILL]", "-s");
    private readonly Option<bool> _orphans =
        Flag.Switch("--remove-orphans", "include the services that the files lack");

    public static Command Create(Shell shell)
    {
        var kill = new KillCommand();
        var command = new Command("kill", "Stop services at once, or send a signal to their replicas")
        {
            kill._services, kill._signal, kill._orphans,
        };
        return shell.OnDestructive(command, kill.ListAsync, kill.RunAsync);
    }

    private string SignalOf(ParseResult parse) => (parse.GetValue(_signal) ?? "KILL").ToUpperInvariant();

    private async Task ListAsync(DryRun dryRun, ParseResult parse) => dryRun.Add(
        "kill", (await ReadAsync(dryRun.Session, parse, dryRun.Stop)).Chosen.Select(service => service.Id),
        $"with {SignalOf(parse)}");

    private async Task<DeployedProject> ReadAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var names = parse.GetValue(_services) ?? [];
        var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
        var chosen = project.Chosen.Union(parse.GetValue(_orphans) ? project.Orphans : []);
        return project.Only(chosen.Where(service => project.IsActive(service.Name)));
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var (project, signal) = (await ReadAsync(session, parse, stop), SignalOf(parse));
        var isKill = signal is "KILL" or "SIGKILL" or "9";
        if (project.Chosen.Count == 0)
            session.Error.WriteLine("no service runs");
        else if (isKill || signal is "TERM" or "SIGTERM" or "15")
            await project.StopAsync(
                session, false, await StopTime.ReadAsync(session, isKill ? 0 : null, true, stop), stop);
        else
            await SendAsync(session, project.Chosen.SelectMany(project.RunningOf), signal, stop);
        return ExitCode.Done;
    }

    private static async Task SendAsync(
        Session session, IEnumerable<Replica> replicas, string signal, CancellationToken stop)
    {
        session.UseClusterAsEngine();
        foreach (var replica in replicas)
        {
            var request = new KillLocalRequest { Name = replica.Id, Signal = signal };
            await session.Containers.KillAsync(request, cancellationToken: stop);
            session.Error.WriteLine($"{Text.Name(replica)}: got {signal}");
        }
    }
}
