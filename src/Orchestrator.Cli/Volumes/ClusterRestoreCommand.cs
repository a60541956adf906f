using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements <c>orc cluster restore</c>, which brings lost data back and waits for its stacks.</summary>
internal sealed class ClusterRestoreCommand
{
    private readonly Argument<string?> _stack = new Argument<string?>("STACK")
    {
        Description = "restore only this stack", Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _yes = Flag.Switch("--yes", "remove the lost machines without a question");

    private readonly Option<bool> _replace =
        Flag.Switch("--replace", "also replace the volumes that the stack still has, and stop its replicas meanwhile");

    private readonly Option<long> _at =
        LogOptionSet.Time("--at", "take the last backups up to this time, also those of removed volumes");

    private readonly Option<string?> _preview = Flag.Text(
        "--preview", "NAME", "start the backups as a closed copy beside the stack, which stays as it is");

    private readonly Option<long?> _life = Flag.Milliseconds("--preview-for", "that copy ends after this time [7d]");

    private readonly WaitOptions _waiting = new WaitOptions(waitsByDefault: true);

    public Command Create(Shell shell)
    {
        var command = new Command("restore", "Bring lost volumes, images and project files back from their backups")
        {
            _stack, _replace, _at, _preview, _life, _yes,
        };
        _waiting.AddTo(command);
        return shell.OnDestructive(
            command,
            (dryRun, parse) => parse.GetValue(_preview) is null
                ? dryRun.AskAsync(api => api.RestoreClusterAsync, RequestOf(parse))
                : throw new RefusedException("--preview replaces nothing, so it has no --dry-run", ExitCode.Usage),
            (session, parse, stop) => (parse.GetValue(_preview) ?? (object?)parse.GetValue(_life)) is null
                ? RunAsync(session, parse, stop) : PreviewAsync(session, parse, stop));
    }

    private async Task<int> PreviewAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var (asked, name) = (RequestOf(parse), parse.GetValue(_preview));
        // With an unset variable as the name, the next option would be taken for it.
        if (name is null or ['-', ..] || asked is { Stack: "" } or { Replaces: true })
            throw new RefusedException(
                "a copy needs a STACK and --preview NAME, and it excludes --replace", ExitCode.Usage);
        var request = new RestoreAsPreviewRequest
        {
            Stack = asked.Stack, Name = name, AtMs = asked.AtMs, LivesMs = parse.GetValue(_life) ?? 0,
        };
        var answer = await session.Api.RestoreAsPreviewAsync(request, cancellationToken: stop);
        var (stack, change) = (answer.Resolved.Name, AppliedChange.Of(answer));
        answer.Resolved = null;
        session.Warn(answer.Warnings);
        session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(answer))
            : $"{Text.OneLine(answer.DataSteps[0])}\n{PreviewText.Describe(answer.Preview)}");
        return await _waiting.WaitAsync(session, parse, stack, change, stop);
    }

    // The time 0 would mean the newest backups.
    private RestoreClusterRequest RequestOf(ParseResult parse) => new RestoreClusterRequest
    {
        Stack = parse.GetValue(_stack) ?? "", Replaces = parse.GetValue(_replace), ShowsPlan = true,
        AtMs = parse.GetResult(_at) is null ? 0 : Math.Max(1, parse.GetValue(_at)),
    };

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken stop)
    {
        var (request, shown) = (RequestOf(parse), new HashSet<string>());
        var last = await CallAsync(session, request, shown, stop);
        if (last.Result is null)
        {
            await ConfirmAsync(session, last.Consequences, parse.GetValue(_yes), stop);
            last = await CallAsync(session, new RestoreClusterRequest(request) { Confirmed = true }, shown, stop);
        }
        session.Warn([.. last.Result.Warnings.Where(shown.Add)]);
        if (session.Json)
            session.Out.Write(JsonOutput.Text(JsonOutput.Of(last.Result)));
        if (last.Result.Problems.Count > 0)
            throw new RefusedException(string.Join('\n', last.Result.Problems.Select(Text.OneLine).Append(
                "a stack waits while one of its volumes is missing; remove the causes, and run the command again")));
        return await AwaitStacksAsync(session, parse, last.Result, stop);
    }

    private static async Task ConfirmAsync(
        Session session, IEnumerable<string> consequences, bool isConfirmed, CancellationToken stop)
    {
        foreach (var line in consequences)
            session.Error.WriteLine(Text.OneLine(line));
        if (!isConfirmed)
            await StandbyCommands.AskAsync(session, stop);
    }

    private async Task<int> AwaitStacksAsync(
        Session session, ParseResult parse, RestoreResult result, CancellationToken stop)
    {
        var exitCode = ExitCode.Done;
        foreach (var stack in result.Stacks.Where(_ => _waiting.Waits(parse) && exitCode != ExitCode.Interrupted))
        {
            // A rollback from before the restore is no verdict on it.
            var verdict = await _waiting.WaitAsync(session, parse, stack, new AppliedChange(0), stop);
            if (verdict == ExitCode.Done && !session.Json)
                session.Out.WriteLine($"stack {stack} is up");
            exitCode = verdict == ExitCode.Done || exitCode == ExitCode.Failed ? exitCode : verdict;
        }
        return exitCode;
    }

    // The plan comes again after a question, and only its changes are news then.
    private static void ShowPlan(Session session, RestorePreview plan, HashSet<string> shown)
    {
        foreach (var line in plan.Steps.Where(shown.Add))
            session.Error.WriteLine($"will {Text.OneLine(line)}");
        session.Warn([.. plan.Warnings.Where(shown.Add)]);
    }

    /// <returns>The last message, which has the result or a question.</returns>
    private static async Task<RestoreStep> CallAsync(
        Session session, RestoreClusterRequest request, HashSet<string> shown, CancellationToken stop)
    {
        using var call = session.Api.RestoreCluster(request, cancellationToken: stop);
        var (subject, view) = ("", new TransferView(session, ""));
        await foreach (var step in call.ResponseStream.ReadAllAsync(stop))
        {
            if (step.Plan is { } plan)
            {
                ShowPlan(session, plan, shown);
                continue;
            }
            if (step.Subject != subject)
                (subject, view) = (step.Subject, view.Next(Text.OneLine(step.Subject)));
            if (step.Progress is not { } progress)
                return step;
            view.ShowOne(progress);
        }
        throw new RefusedException("the connection ended before the result; run the command again to continue");
    }
}
