using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Stacks;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Composing;

/// <summary>Implements <c>orc compose pull</c>.</summary>
internal static class PullCommand
{
    public static Command Create(Shell shell)
    {
        var (compose, services) = (new ComposeOptions(), ServiceChoice.Argument("only these services [all]"));
        var quiet = Flag.Switch("--quiet", "print only problems", "-q");
        var withNeeded = Flag.Switch("--include-deps", "also pull the dependencies of these services");
        var tolerant = Flag.Switch("--ignore-pull-failures", "end with 0 even if a tag cannot be looked up");
        var unbuilt = Flag.Switch("--ignore-buildable", "leave out the services with build:");
        var policy = Flag.Text("--policy", "missing|always", "with missing: keep the digests that are known [always]");
        policy.AcceptOnlyFromAmong("missing", "always");
        var command = new Command("pull", "Look up the tags, so that the next `up` or `run` takes their new images")
        {
            services, quiet, withNeeded, tolerant, unbuilt, policy,
        };
        compose.AddTo(command);
        HiddenFlags.Accept(command, "--parallel", "--no-parallel");
        (ComposeResult Files, List<string> Services) Choose(Session session, ParseResult parse)
        {
            var named = parse.GetValue(services) ?? [];
            var files = compose.Read(session, parse, services: named);
            ServiceChoice.Check(files, named);
            var chosen = named is [] ? files.Spec!.Services.Select(service => service.Name)
                : ServiceLinks.Close(files.Spec!.Services, named, parse.GetValue(withNeeded));
            var skipped = files.Builds.Where(_ => parse.GetValue(unbuilt)).Select(build => build.Service);
            return (files, [.. chosen.Except(skipped)]);
        }
        Task ListAsync(DryRun dryRun, ParseResult parse)
        {
            dryRun.Add("pull", Choose(dryRun.Session, parse).Services);
            return Task.CompletedTask;
        }
        return shell.OnDestructive(command, ListAsync, async (session, parse, stop) =>
        {
            var (files, chosen) = Choose(session, parse);
            var answer = await PullAsync(session, files, chosen, parse.GetValue(policy) == "missing", stop);
            if (session.Json)
                session.Out.Write(JsonOutput.Text(JsonOutput.Of(answer)));
            foreach (var pull in answer.Services.Where(each => each.Problem.Length == 0 && !parse.GetValue(quiet)))
                session.Error.WriteLine(Text.ShortenDigests($"{pull.Service}: {pull.Image}@{pull.Digest}"));
            Check(session, files, answer, parse.GetValue(tolerant));
            return ExitCode.Done;
        });
    }

    /// <summary>Leaves out the services whose images come from no registry.</summary>
    public static async Task<PullImagesResponse> PullAsync(
        Session session, ComposeResult files, List<string> services, bool onlyMissing, CancellationToken stop)
    {
        var local = files.Builds.Where(build => !build.IsNamed || build.PullPolicy is "build" or "never")
            .Select(build => build.Service);
        var pulled =
            from service in files.Spec!.Services.IntersectBy(services.Except(local), each => each.Name)
            where service.Container.PullPolicy != "never"
            select new ServiceSpec
            {
                Name = service.Name, Platform = service.Platform,
                Container = new ContainerSpec { Image = service.Container.Image },
            };
        var spec = new StackSpec { Name = files.Spec.Name, Services = { pulled } };
        var request = new PullImagesRequest { Spec = spec, OnlyMissing = onlyMissing };
        return spec.Services.Count == 0 ? new PullImagesResponse()
            : await session.Api.PullImagesAsync(request, cancellationToken: stop);
    }

    /// <exception cref="RefusedException">An image is missing, and the project cannot build it.</exception>
    public static void Check(Session session, ComposeResult files, PullImagesResponse answer, bool isTolerant = false)
    {
        var problems = answer.Services.Where(pull => pull.Problem.Length > 0).ToLookup(
            pull => isTolerant || files.Builds.Any(build => build.Image == pull.Image),
            pull => Text.OneLine($"service {pull.Service}: {pull.Problem}"));
        session.Warn(problems[true]);
        if (problems[false].Any())
            throw new RefusedException(string.Join('\n', problems[false]));
    }
}
