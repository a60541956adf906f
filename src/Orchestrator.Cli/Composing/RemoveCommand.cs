using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose rm</c>.</summary>
internal sealed class RemoveCommand
{
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [those of the files]");
    private readonly Option<bool> _force = Flag.Switch("--force", "do not ask before services are removed", "-f");
    private readonly Option<bool> _stops = Flag.Switch("--stop", "stop the services first", "-s");
    private readonly Option<bool> _volumes = Flag.Switch("--volumes", "put anonymous volumes into the trash", "-v");

    public static Command Create(Shell shell)
    {
        var remove = new RemoveCommand();
        var command = new Command("rm", "Remove stopped services; their named volumes stay")
        {
            remove._services, remove._force, remove._stops, remove._volumes,
        };
        remove._consent.AddTo(command);
        return shell.OnDestructive(command, remove.ListAsync, remove.RunAsync);
    }

    private async Task ListAsync(DryRun dryRun, ParseResult parse)
    {
        if (await PlanAsync(dryRun.Session, parse, dryRun.Stop) is { } plan)
            await plan.ListAsync(dryRun);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        if (await PlanAsync(session, parse, stop) is not { } plan)
        {
            session.Error.WriteLine("no service is stopped");
            return ExitCode.Done;
        }
        var names = string.Join(", ", plan.Removed.Select(service => service.Name));
        if (!parse.GetValue(_force))
            await ConsentOptions.ConfirmAsync(session, $"Remove {names}?", stop);
        return await plan.RunAsync(session, parse, _consent, stop);
    }

    private async Task<Teardown?> PlanAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var names = parse.GetValue(_services) ?? [];
        var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
        var removed = project.Chosen.Where(each => parse.GetValue(_stops) || !project.IsActive(each.Name)).ToList();
        // A service that runs waits for its job again whenever it gets a new replica.
        var staying = project.Services.Except(removed).SelectMany(service => service.Spec.DependsOn).ToList();
        removed.RemoveAll(service => names is [] && staying.Exists(needed => needed.Service == service.Name));
        return removed.Count == 0 ? null : Teardown.Of(project, removed) with
        {
            Volumes = parse.GetValue(_volumes)
                ? await new ProjectVolumes(project, removed).FindAsync(session, stop) : [],
        };
    }
}
