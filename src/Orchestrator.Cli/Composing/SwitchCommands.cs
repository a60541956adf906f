using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose stop</c>, <c>start</c> and <c>restart</c>. They take the services as they were
/// deployed, and ignore edits of the compose file.</summary>
internal sealed class SwitchCommands
{
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [those of the files]");
    private readonly Option<long?> _timeout = StopTime.Option();
    private readonly Option<bool> _alone = new Option<bool>("--no-deps") { Hidden = true };
    private readonly HealthWait _wait = new HealthWait();

    public static Command Stop(Shell shell)
    {
        var verb = new SwitchCommands();
        var command = new Command("stop", "Stop services, and wait for their end") { verb._services, verb._timeout };
        return shell.OnDestructive(command, verb.ListStopsAsync, async (session, parse, stop) =>
        {
            var project = await verb.ReadAsync(session, parse, stop);
            await project.StopAsync(session, isDown: false, await verb.ReadEndingAsync(session, parse, stop), stop);
            return ExitCode.Done;
        });
    }

    public static Command Start(Shell shell)
    {
        var verb = new SwitchCommands();
        var command = new Command("start", "Start stopped services, and those that they need") { verb._services };
        verb._wait.AddTo(command);
        return shell.OnDestructive(command, verb.ListRenewalAsync, verb.RenewAsync);
    }

    public static Command Restart(Shell shell)
    {
        var verb = new SwitchCommands();
        var command = new Command("restart", "Stop and start services") { verb._services, verb._timeout, verb._alone };
        return shell.OnDestructive(command, verb.ListRenewalAsync, verb.RenewAsync);
    }

    /// <returns>The revision of the change.</returns>
    public static async Task<ulong> StartAsync(Session session, List<Service> services, CancellationToken stop)
    {
        var request = new SwitchStackRequest
        {
            Name = services[0].Stack, Services = { services.Select(service => service.Name) },
            RequestId = Session.NewRequestId(),
        };
        return (await session.Api.StartStackAsync(request, cancellationToken: stop)).Revision;
    }

    private Task<DeployedProject> ReadAsync(Session session, ParseResult parse, CancellationToken stop) =>
        DeployedProject.ReadAsync(session, parse, new ComposeOptions(), parse.GetValue(_services) ?? [], stop);

    private Task<Ending?> ReadEndingAsync(Session session, ParseResult parse, CancellationToken stop) =>
        StopTime.ReadAsync(session, parse.GetValue(_timeout), keepsFiles: true, stop);

    private async Task ListStopsAsync(DryRun dryRun, ParseResult parse)
    {
        var project = await ReadAsync(dryRun.Session, parse, dryRun.Stop);
        dryRun.Add("stop", project.Chosen.Where(service => !service.Stopped).Select(service => service.Id));
    }

    private async Task ListRenewalAsync(DryRun dryRun, ParseResult parse)
    {
        var (stopped, restarted) = Plan(dryRun.Session, parse, await ReadAsync(dryRun.Session, parse, dryRun.Stop));
        dryRun.Add("start", stopped.Select(service => service.Id));
        dryRun.Add("restart", restarted.Select(service => service.Id));
    }

    private async Task<int> RenewAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var project = await ReadAsync(session, parse, stop);
        var (stopped, restarted) = Plan(session, parse, project);
        var (ending, limit) = (await ReadEndingAsync(session, parse, stop), _wait.ReadLimit(parse));
        var revision = stopped.Count > 0 ? await StartAsync(session, stopped, stop) : 0;
        if (restarted.Count > 0)
            revision = await new ServiceRestarts(session, parse, parse) { Ending = ending }.RunAsync(restarted, stop);
        var judged = stopped.Union(restarted).Union(_wait.IsAsked(parse) ? ChooseActive(session, parse, project) : []);
        var change = new AppliedChange(revision)
        {
            Judged = [.. judged.Select(service => service.Name)], AwaitsOnlyStarts = !_wait.IsAsked(parse),
        };
        return change.Judged.Count == 0 ? ExitCode.Done
            : await new StackWait(session.ForProgress(), project.Stack, change, limit, StackJudge.UsualSettle)
                .RunAsync(stop);
    }

    // A step runs only with a new version of its service, and a scheduled job only at its times.
    private (List<Service> Stopped, List<Service> Restarted) Plan(
        Session session, ParseResult parse, DeployedProject project)
    {
        var (chosen, isStart) = (ChooseActive(session, parse, project), parse.CommandResult.Command.Name == "start");
        if (isStart && chosen is [])
            throw new RefusedException("there is nothing to start; `orc compose up -d` creates the services");
        var names = chosen.ConvertAll(service => service.Name);
        if (parse.GetValue(_alone) && project.Services.Except(chosen).FirstOrDefault(other => other.Spec.DependsOn.Any(
            needed => needed.Restart && names.Contains(needed.Service))) is { } follower)
            throw new RefusedException(
                $"--no-deps: the cluster also restarts {follower.Name}, as its depends_on asks; `orc compose stop` and "
                + "`start` leave it alone", ExitCode.Usage);
        var needed =
            isStart ? project.Find(ServiceLinks.Close(project.Services.Select(each => each.Spec), names)) : chosen;
        return (needed.FindAll(service => service.Stopped), chosen.FindAll(service => !service.Stopped
            && (!isStart || project.HasEnded(service)) && !project.IsStep(service) && !service.Spec.IsScheduled()));
    }

    // A job of an inactive profile may reset the database, so it stays off even if -p has chosen the whole stack.
    private List<Service> ChooseActive(Session session, ParseResult parse, DeployedProject project)
    {
        if (parse.GetValue(_services) is [_, ..])
            return [.. project.Chosen];
        var compose = new ComposeOptions();
        var files = project.Files ?? (compose.HasFiles(session, parse) && !compose.NamesOnlyProject(parse)
            ? compose.Merge(session, parse, [], isLiteral: false) : null);
        return [.. project.Chosen.Except(project.Match(files?.Inactive ?? []))];
    }
}
