using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose down</c>. The stack keeps its digests and its history, so that the next
/// <c>up</c> brings the same versions.</summary>
internal sealed class DownCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions();
    private readonly ConsentOptions _consent = new ConsentOptions();
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [all]");
    private readonly Option<bool> _orphans = Flag.Switch("--remove-orphans", "remove the services that the file lacks");

    private readonly Option<bool> _volumes = Flag.Switch(
        "--volumes", "put the declared and the anonymous volumes into the trash; bind mounts stay", "-v", "--volume");

    public static Command Create(Shell shell)
    {
        var down = new DownCommand();
        var command = new Command("down", "Stop the services of a compose file, and free their ports")
        {
            down._services, down._volumes, down._orphans,
        };
        down._compose.AddTo(command);
        down._consent.AddTo(command);
        HiddenFlags.Accept(command, "--timeout -t=", "--rmi=");
        return shell.OnDestructive(command, down.ListAsync, down.RunAsync);
    }

    private async Task ListAsync(DryRun dryRun, ParseResult parse) =>
        await (await PlanAsync(dryRun.Session, parse, dryRun.Stop)).ListAsync(dryRun);

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop) =>
        await (await PlanAsync(session, parse, stop)).RunAsync(session, parse, _consent, stop);

    private async Task<Teardown> PlanAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var names = parse.GetValue(_services) ?? [];
        var project = await DeployedProject.ReadAsync(session, parse, _compose, names, stop);
        var listed = _compose.FindServices(session, parse);
        var orphans = project.Services.Where(service => listed?.Contains(service.Name) == false).ToList();
        var plan = new Teardown(project)
        {
            Stopped = names, IsDown = true, Removed = parse.GetValue(_orphans) ? orphans : [],
        };
        if (!parse.GetValue(_volumes))
            return plan;
        // A broken file must fail here, because it may have made a volume external.
        var file = _compose.HasFiles(session, parse) ? _compose.Read(session, parse, services: names).Spec : null;
        var owners = project.Find(names).Except(orphans.Except(plan.Removed)).ToList();
        var volumes = new ProjectVolumes(project, owners) { File = file, WithNamed = true, IsWhole = names is [] };
        return plan with { Volumes = await volumes.FindAsync(session, stop) };
    }
}
