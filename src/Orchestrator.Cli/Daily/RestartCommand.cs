using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Daily;

/// <summary>Implements <c>orc restart</c> for services, stacks, and containers of this machine.</summary>
internal static class RestartCommand
{
    public static Command Create(Shell shell)
    {
        var names = new Argument<string[]>("SERVICE|STACK")
        {
            Description = $"a container of this machine, {ServiceNames.Help}", Arity = ArgumentArity.ZeroOrMore,
        };
        var (stopping, detach) = (new StopOptions(), Flag.Switch("--detach", "do not wait for services", "-d"));
        var command = new Command("restart", "Restart a stack, a service or a container") { names, detach };
        stopping.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var scopes = (parse.GetValue(names) ?? []).DefaultIfEmpty("")
                .ToLookup(name => NameScope.MeansCluster(session, name) && !IsOfDocker(session, name));
            if (scopes[true].Any() && stopping.HasSignal(parse))
                throw new RefusedException(
                    "--signal works only for containers of this machine; a service has stop_signal in its file",
                    ExitCode.Usage);
            var exitCode = !scopes[true].Any() ? ExitCode.Done
                : await RestartServicesAsync(
                    session, parse, scopes[true], stopping.SecondsOf(parse), !parse.GetValue(detach), cancellation);
            foreach (var name in scopes[false])
                exitCode = Math.Max(
                    exitCode, await RestartContainerAsync(session, stopping.Read(parse, name), cancellation));
            return exitCode;
        });
    }

    // Docker's own names of containers begin with a slash.
    private static bool IsOfDocker(Session session, string name) => !session.IsLaptop && name.StartsWith('/');

    private static async Task<int> RestartContainerAsync(
        Session session, StopLocalRequest request, CancellationToken cancellation)
    {
        try
        {
            await session.Containers.RestartAsync(request, cancellationToken: cancellation);
            session.Out.WriteLine(request.Name);
            return ExitCode.Done;
        }
        catch (RefusedException e)
        {
            throw new RefusedException(
                await NameScope.AddServiceAsync(session, e.Message, "restart", request.Name, cancellation), e.ExitCode);
        }
        catch (RpcException e) when (e.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled))
        {
            var error = Text.OneLine(e.Status.Detail);
            if (e.StatusCode == StatusCode.NotFound)
                error = await NameScope.AddServiceAsync(session, error, "restart", request.Name, cancellation);
            foreach (var line in MessageLayout.Lines("orc: ", error, session.Streams.WidthOfMessages))
                session.Error.WriteLine(line);
            return ExitCode.Failed;
        }
    }

    private static async Task<int> RestartServicesAsync(
        Session session, ParseResult parse, IEnumerable<string> names, long? seconds, bool waits,
        CancellationToken cancellation)
    {
        var known = await ServiceNames.ReadAsync(session, cancellation);
        var services = names.Select(known.Find).SelectMany(ChooseServices).DistinctBy(service => service.Id).ToList();
        var ending = await StopTime.ReadAsync(session, seconds, keepsFiles: false, cancellation);
        var restarts = new ServiceRestarts(session, parse, null) { Ending = ending };
        var revision = await restarts.RunAsync(services, cancellation);
        return await ServiceWaits.RunAsync(
            waits ? services : [], revision,
            (stack, change) => new StackWait(session, stack, change, null, StackJudge.UsualSettle)
                .RunAsync(cancellation));
    }

    // The restart of a stack must not repeat its migration, or start what a user has stopped.
    private static IEnumerable<Service> ChooseServices(NamedServices named)
    {
        var all = named.Services.Select(status => status.Service).ToList();
        var chosen = !named.IsStack ? all : all.FindAll(service => service is { Stopped: false, Spec.Job: null }
            && named.Services.Single(status => status.Service == service).Completed == 0);
        return chosen.Count > 0 ? chosen
            : throw new RefusedException($"stack {named.Stack} has no service that runs; `orc status` shows why");
    }
}
