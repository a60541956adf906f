using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose stop</c>, <c>start</c> and <c>restart</c>. They take the services as they were
/// deployed, and ignore edits of the compose file.</summary>
internal static class SwitchCommands
{
    public static Command Stop(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var command = new Command("stop", "Stop services, and wait for their end") { services };
        HiddenFlags.Accept(command, "--timeout -t=");
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            await project.StopAsync(session, names, isDown: false, stop);
            return ExitCode.Done;
        });
    }

    public static Command Start(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services and their dependencies [all]");
        var command = new Command("start", "Start stopped services") { services };
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            if (project.Find(names) is [])
                throw new RefusedException("there is nothing to start; `orc compose up -d` creates the services");
            var needed = project.Find(ServiceLinks.Close(project.Services.Select(service => service.Spec), names));
            var ended = project.Find(names).FindAll(project.HasEnded);
            return await RenewAsync(session, parse, project, needed.FindAll(each => each.Stopped), ended, stop);
        });
    }

    public static Command Restart(Shell shell)
    {
        var services = ServiceChoice.Argument("only these services [all]");
        var command = new Command("restart", "Replace the replicas of services, or start them") { services };
        HiddenFlags.Accept(command, "--timeout -t=", "--no-deps");
        return shell.On(command, async (session, parse, stop) =>
        {
            var names = parse.GetValue(services) ?? [];
            var project = await DeployedProject.ReadAsync(session, parse, new ComposeOptions(), names, stop);
            var byStop = project.Find(names).ToLookup(service => service.Stopped);
            return await RenewAsync(session, parse, project, [.. byStop[true]], [.. byStop[false]], stop);
        });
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

    // A step runs only with a new version of its service, and a scheduled job only at its times.
    private static async Task<int> RenewAsync(
        Session session, ParseResult parse, DeployedProject project, List<Service> stopped, List<Service> restarted,
        CancellationToken stop)
    {
        var steps = project.Services.SelectMany(service => StartSteps.Of(service.Spec)).ToList();
        restarted.RemoveAll(service => steps.Contains(service.Name) || service.Spec.IsScheduled());
        var revision = stopped.Count > 0 ? await StartAsync(session, stopped, stop) : 0;
        if (restarted.Count > 0)
            revision = await new ServiceRestarts(session, parse, parse).RunAsync(restarted, stop);
        var names = stopped.Concat(restarted).Select(service => service.Name).ToList();
        return names.Count == 0 ? ExitCode.Done
            : await project.AwaitStartsAsync(session.ForProgress(), new AppliedChange(revision), names, stop);
    }
}
