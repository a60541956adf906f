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
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [those of the files]");
    private readonly OrphanOption _orphans = new OrphanOption();
    private readonly Option<long?> _timeout = StopTime.Option();

    private readonly Option<bool> _volumes = Flag.Switch(
        "--volumes", "put the volumes of these services into the trash; bind mounts stay", "-v", "--volume");

    public static Command Create(Shell shell)
    {
        var down = new DownCommand();
        var command = new Command("down", "Stop the services of a compose file, and free their ports")
        {
            down._services, down._volumes, down._orphans.Switch, down._timeout,
        };
        down._compose.AddTo(command);
        down._consent.AddTo(command);
        HiddenFlags.Refuse(
            command, "the stack keeps its images for the next `up`; use `orc stack rm` and `orc image prune -a`",
            "--rmi=");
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
        var removed = _orphans.Find(parse, project);
        var chosen = project.Chosen.Union(removed).ToList();
        if (names is [] && string.Join(", ", project.Orphans.Except(chosen).Where(each => !each.Down)
            .Select(each => each.Name)) is [_, ..] left)
            session.Warn([$"the files lack {left}, which stay; --remove-orphans removes them"]);
        project = project with { Chosen = chosen, IsWhole = names is [] && chosen.Count == project.Statuses.Count };
        var ending = await StopTime.ReadAsync(session, parse.GetValue(_timeout), keepsFiles: false, stop);
        var plan = new Teardown(project) { IsDown = true, Removed = removed, Ending = ending };
        if (!parse.GetValue(_volumes))
            return plan;
        // A broken file must fail here, because it may have made a volume external.
        var file = _compose.HasFiles(session, parse) ? _compose.Read(session, parse, services: names).Spec : null;
        var volumes = new ProjectVolumes(project, [.. chosen.Except(project.Orphans.Except(removed))])
        {
            File = file, WithNamed = true, WithAllOfFile = names is [],
            WithUnmounted = names is [] && ComposeGroup.HasAllResources(parse),
        };
        return plan with { Volumes = await volumes.FindAsync(session, stop) };
    }
}
