using System.CommandLine;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements `orc compose build`, which builds the images of a compose file.</summary>
internal sealed class ComposeBuildCommand
{
    private readonly ComposeOptions _compose = new ComposeOptions();
    private readonly Argument<string[]> _services = ServiceChoice.Argument("only these services [all with build:]");
    private readonly Option<bool> _noCache = Flag.Switch("--no-cache", "run all steps again");
    private readonly Option<bool> _pull = Flag.Switch("--pull", "ask the registry for newer base images");
    private readonly Option<bool> _quiet = Flag.Switch("--quiet", "no progress", "-q");
    private readonly Option<bool> _withNeeded = Flag.Switch("--with-dependencies", "also build the dependencies");
    private readonly Option<long?> _memory = Flag.Size("--memory", "most memory of a step", "-m");
    private readonly Option<string[]> _ssh = Flag.Many("--ssh", "default|ID=SOCKET", "SSH agent for all builds");
    private readonly Option<string> _progress = BuildCommand.Progress();
    private readonly Option<bool> _push = BuildCommand.Push();
    private readonly Option<string?> _node = BuildPlace.Option();

    private readonly Option<string[]> _arguments =
        Flag.Many("--build-arg", "NAME[=VALUE]", "value for an ARG [the variable NAME]");

    public static Command Create(Shell shell)
    {
        var verb = new ComposeBuildCommand();
        var command = new Command("build", "Build the images of the services with build:")
        {
            verb._services, verb._noCache, verb._pull, verb._arguments, verb._quiet, verb._progress, verb._push,
            verb._node, verb._withNeeded, verb._memory, verb._ssh,
        };
        verb._compose.AddTo(command);
        // Docker Compose ignores these, too.
        HiddenFlags.Accept(command, "--parallel", "--force-rm", "--compress");
        HiddenFlags.Refuse(command, "only a build checks a Dockerfile; use `orc compose build`", "--check");
        HiddenFlags.Refuse(command, "there are no files for Bake; use `orc compose config --format json`", "--print");
        HiddenFlags.Refuse(command, "the cluster has the builders; choose one with --build-node", "--builder=");
        HiddenFlags.Refuse(
            command, "images get no attestations; build with `docker buildx`, and `orc compose pull` the result",
            "--provenance=", "--sbom=");
        return shell.OnDestructive(command, verb.ListAsync, verb.RunAsync);
    }

    private Task ListAsync(DryRun dryRun, ParseResult parse)
    {
        foreach (var build in Choose(dryRun.Session, parse).Builds)
            dryRun.Add("build", [build.Service], $"as {build.Image}");
        return Task.CompletedTask;
    }

    private (ComposeResult Files, List<ServiceBuild> Builds) Choose(Session session, ParseResult parse)
    {
        var named = parse.GetValue(_services) ?? [];
        var files = _compose.Read(session, parse, services: named);
        var buildable = files.Builds.Select(build => build.Service).ToList();
        if (named.Except(files.Spec!.Services.Select(service => service.Name)).FirstOrDefault() is { } unknown)
            throw new RefusedException(
                $"no service {unknown} has build:; those with it are: {string.Join(", ", buildable)}", ExitCode.Usage);
        var meant = parse.GetValue(_withNeeded) ? ServiceLinks.Close(files.Spec.Services, named) : [.. named];
        var names = meant.Intersect(buildable).ToList();
        return (files, named.Length > 0 && names.Count == 0 ? [] : [.. BuildOrder.Of(files.Builds, names)]);
    }

    private BuildOptions ReadOptions(ParseResult parse)
    {
        var options = new BuildOptions
        {
            NoCache = parse.GetValue(_noCache), Pull = parse.GetValue(_pull),
            MemoryBytes = parse.GetValue(_memory) ?? 0,
        };
        var arguments =
            Flag.Each(parse, _arguments, text => FlagValues.Variable(text, Environment.GetEnvironmentVariable));
        foreach (var (name, value) in arguments.OfType<(string, string)>())
            options.BuildArgs[name] = value;
        return options;
    }

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var ((files, builds), options) = (Choose(session, parse), ReadOptions(parse));
        var kind = parse.GetValue(_quiet) ? "quiet" : parse.GetValue(_progress)!;
        if (builds.Count == 0)
            return ExitCode.Done;
        var place = new BuildPlace(parse.GetValue(_node), kind);
        var routes = await ServiceRoutes.ChooseAsync(session, files, place, needsCluster: false, stop);
        foreach (var build in builds)
        {
            var route = routes.Find(build);
            var built = await ServiceBuilds.RunAsync(
                route, build.WithSsh(parse.GetValue(_ssh) ?? []), files.Builds, options, stop);
            session.Out.WriteLine($"{build.Service}: built {build.Image}@{built.Digest}");
            // Only images with a name in the compose file are pushed, as with Docker Compose. The others have a
            // generated name, which belongs to no registry.
            if (parse.GetValue(_push) && build.IsNamed)
                await route.PushAsync(build.Tags.Prepend(build.Image).Distinct(), kind != "quiet", stop);
        }
        return ExitCode.Done;
    }
}
