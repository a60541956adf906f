using System.CommandLine;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Stacks;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose push</c>, for the services that have both <c>build</c> and <c>image</c>.
/// </summary>
internal sealed class PushCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions();
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [all]");
    private readonly Option<bool> _quiet = Flag.Switch("--quiet", "no progress", "-q");
    private readonly Option<bool> _withNeeded = Flag.Switch("--include-deps", "also push the images of dependencies");
    private readonly Option<bool> _tolerant = Flag.Switch("--ignore-push-failures", "end with 0 even if a push fails");

    public static Command Create(Shell shell)
    {
        var push = new PushCommand();
        var command = new Command("push", "Push the built images to their registries")
        {
            push._services, push._quiet, push._withNeeded, push._tolerant,
        };
        return shell.OnDestructive(command, push.ListAsync, push.RunAsync);
    }

    private Task ListAsync(DryRun dryRun, ParseResult parse)
    {
        foreach (var build in Choose(dryRun.Session, parse).Builds)
            dryRun.Add("push", [build.Service], $"as {build.Image}");
        return Task.CompletedTask;
    }

    private (ComposeResult Files, List<ServiceBuild> Builds) Choose(Session session, ParseResult parse)
    {
        var named = parse.GetValue(_services) ?? [];
        var files = _compose.Read(session, parse, services: named);
        ServiceChoice.Check(files, named);
        var chosen = ServiceLinks.Close(files.Spec!.Services, named, parse.GetValue(_withNeeded));
        return (files, [.. files.Builds.Where(each => each.IsNamed && (named is [] || chosen.Contains(each.Service)))]);
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var (files, builds) = Choose(session, parse);
        if (builds.Count == 0)
        {
            session.Note("nothing is pushed, because no service has both build: and image:");
            return ExitCode.Done;
        }
        var routes = await ServiceRoutes.ChooseAsync(session, files, new BuildPlace(null, "quiet"), false, stop);
        foreach (var build in builds)
            try
            {
                await PushAsync(routes.Find(build), build, !parse.GetValue(_quiet), stop);
            }
            catch (Exception e) when (e is RefusedException or Grpc.Core.RpcException && parse.GetValue(_tolerant))
            {
                session.Warn([$"service {build.Service}: {(e as Grpc.Core.RpcException)?.Status.Detail ?? e.Message}"]);
            }
        return ExitCode.Done;
    }

    private static async Task PushAsync(
        BuildRoute route, ServiceBuild build, bool showsProgress, CancellationToken stop)
    {
        if (await route.FindAsync(build.Image, stop) is null)
            throw new RefusedException($"the image {build.Image} is not built; use `orc compose build --push`");
        await route.PushAsync(build.Tags.Prepend(build.Image).Distinct(), showsProgress, stop);
    }
}
