using System.CommandLine;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Stacks;

internal static class ApplyCommand
{
    public static Command Create(Shell shell)
    {
        var compose = new ComposeOptions { AsksCluster = true };
        var waiting = new WaitOptions(waitsByDefault: true) { ListsAddresses = true };
        var command = new Command("apply", "Deploy a compose file to the cluster, or update it");
        compose.AddTo(command);
        var services = new ServiceChoice();
        services.AddTo(command);
        var build = Flag.Switch("--build", "build all services with build:, also if pull_policy says otherwise");
        var noBuild = Flag.Switch("--no-build", "use the images that exist under the names of the services");
        var progress = BuildCommand.Progress();
        var node = BuildPlace.Option();
        var expected = Flag.Number(
            "--expect-revision", "refuse if the stack has changed since this revision; 0 means that it must be new");
        var rehearse = Flag.Switch("--rehearse", "deploy only if the release first works on a copy of the data");
        foreach (var option in new Option[] { expected, build, noBuild, progress, node, rehearse })
            command.Add(option);
        var consent = new ConsentOptions();
        consent.AddTo(command);
        waiting.AddTo(command);
        var previews = new PreviewFlags();
        previews.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var preview = previews.Read(parse);
            bool? builds = parse.GetValue(noBuild) || parse.GetValue(build) ? !parse.GetValue(noBuild) : null;
            var files = PreviewFlags.Convert(
                session, compose.Read(session, parse, preview, services.Named(parse)), preview, builds);
            var scope = services.ReadScope(parse, files);
            var revision = ReadRevision(parse.GetValue(expected));
            var place = new BuildPlace(parse.GetValue(node), parse.GetValue(progress)!)
            {
                IsUntrusted = preview?.Untrusted == true,
            };
            var wish = new BuildChoice(parse.GetValue(build), scope?.Services);
            var built = builds == false ? []
                : await ServiceBuilds.BuildAsync(session, files, wish, place, cancellation);
            var apply = new ProjectApply(session, parse, consent, files);
            var request = apply.RequestFor(scope, built);
            request.Preview = preview;
            if (revision is not null)
                request.ExpectedRevision = revision.Value;
            if (parse.GetValue(rehearse))
                AskForRehearsal(session, request, waiting.LimitOf(parse));
            var answer = await apply.SendAsync(request, cancellation);
            var (stack, sent) = (request.Spec.Name, answer.Files);
            var change = Print(session, stack, answer) with { Judged = scope?.Services };
            var code = await waiting.WaitAsync(
                session, parse, stack, change, cancellation,
                new RollbackOffer(session, parse, consent, stack).MakeAsync);
            if (code == ExitCode.Done && waiting.Waits(parse) && sent is { Awaited.Count: > 0 })
                await OfferedProject.CheckArrivalAsync(session, request, sent, cancellation);
            return code;
        });
    }

    private static void AskForRehearsal(Session session, ApplyStackRequest request, TimeSpan? limit)
    {
        (request.Rehearses, request.RehearsalTimeoutMs) = (true, (long)(limit?.TotalMilliseconds ?? 0));
        session.Error.WriteLine($"rehearsing the changes of stack {request.Spec.Name} on a copy of its data");
    }

    private static ulong? ReadRevision(long? revision) => revision < 0
        ? throw new RefusedException("--expect-revision: expected 0, or a revision of the stack", ExitCode.Usage)
        : (ulong?)revision;

    /// <summary>Prints what an apply has changed, and returns the change to wait for.</summary>
    public static AppliedChange Print(Session session, string stack, ApplyStackResponse answer)
    {
        var change = AppliedChange.Of(answer);
        // The spec contains the values of environment variables, and JSON output often ends up in logs.
        (answer.Resolved, answer.Files) = (null, null);
        session.Warn(answer.Warnings);
        if (!session.Json)
            session.Out.Write(string.Concat(answer.DataSteps.Select(step => $"{Text.OneLine(step)}\n")));
        session.Out.Write(
            session.Json ? JsonOutput.Text(JsonOutput.Of(answer)) : PlanCommand.Describe(stack, answer.Actions));
        if (!session.Json && answer.Preview is { } preview)
            session.Out.Write(PreviewText.Describe(preview));
        return change;
    }
}
