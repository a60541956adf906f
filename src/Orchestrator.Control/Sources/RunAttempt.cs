using Google.Protobuf;
using Orchestrator.Control.Dispatching;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Sources;

/// <summary>Makes one attempt of a run on a node, or completes the attempt of an earlier leader.</summary>
internal sealed class RunAttempt(SourceParts parts, GitSource source, GitRun run, RunLog log)
{
    private const int Done = 0, Failed = 1, Usage = 2, ErrorMost = 1000, DisturbedAttemptsMost = 5;
    private static readonly TimeSpan s_longest = TimeSpan.FromHours(1), s_tokenLife = TimeSpan.FromHours(2);
    private static readonly TimeSpan SuccessorPeriod = TimeSpan.FromSeconds(1);

    private readonly List<AgentSession?> _sessions = parts.ListSessions();
    private readonly List<string> _builders = ListBuilders(parts, source);

    private GitRun? Now => parts.Find(source)?.FindRun(run.Number);

    public async Task RunAsync(CancellationToken stop)
    {
        using var limit = new TimeLimit(s_longest, parts.Time, stop);
        EndGitRun? end;
        try
        {
            end = await WorkUntilReplacedAsync(limit.Token);
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            end = End(GitRunState.Failed, "it has not ended within an hour; what it has applied stays");
        }
        if (end is null || Now is not { } now || (now.State, now.Message) == (end.State, end.Message))
            return;
        if (run.Pull is not null && end.State == GitRunState.Succeeded)
            AddAddress(end);
        if (end.State == GitRunState.Succeeded && now.Findings?.Warnings.Count > 0)
            end.Message += "; its log has warnings";
        log.Add(PrivateText.Show(end.Message));
        (end.Run, end.Log) = (run.Number, log.Pack());
        await parts.ProposeAsync(source, new ChangeSource { End = end }, stop);
    }

    private async Task<EndGitRun?> WorkUntilReplacedAsync(CancellationToken stop)
    {
        (EndGitRun? Own, EndGitRun? Replaced) ends = default;
        await Together.RunAsync(
            stop,
            async ended => ends.Own = run.IsUnderWay() ? await ResumeAsync(ended) : await BeginAsync(ended),
            async ended => ends.Replaced = await AwaitSuccessorAsync(ended));
        return ends.Own ?? ends.Replaced;
    }

    private async Task<EndGitRun> AwaitSuccessorAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(SuccessorPeriod, parts.Time, stop);
            if (parts.Find(source) is { } now && now.FindRun(run.Number) is { RolledBack: false } own
                && SourceSteps.FindSuccessor(parts.State, now, own, parts.NowMs) is { } next)
                return End(GitRunState.Failed, $"it was not up in time, so run {next.Number} has taken its place");
        }
    }

    private void AddAddress(EndGitRun end)
    {
        var addresses = parts.State.Stacks.TryGetValue(run.Stack, out var stack) ? PreviewAddresses.Of(stack.Spec) : [];
        end.Address = addresses.FirstOrDefault(address => address.StartsWith("http", StringComparison.Ordinal)) ?? "";
        end.Message = $"the preview is {(end.Address.Length > 0 ? $"at {end.Address}" : "up, but has no route")}";
    }

    private async Task<EndGitRun?> ResumeAsync(CancellationToken stop)
    {
        log.Add("the leader has changed, so some lines are missing");
        return run.AppliedRevision == 0 ? End(GitRunState.Queued, "")
            : await new RunVerdict(parts, source, run, log).AwaitAsync(stop);
    }

    private async Task<EndGitRun?> BeginAsync(CancellationToken stop)
    {
        var owner = SourceOwner.Of(parts.State, source, parts.NowMs);
        if (owner.FindObstacle(source.Settings, run.Stack) is { } lack)
            return End(GitRunState.Queued, lack);
        if ((SourceSteps.FindDelay(parts.State, run.Stack)
            ?? (run.Pull is null ? null : PullRules.FindDelay(parts.State, run.Pull))) is { } delay)
            return End(GitRunState.Queued, delay);
        if (parts.Open(source) is not { } secrets)
            return End(GitRunState.Queued, SourceParts.Locked.Message);
        if (SourceSteps.ChooseNodes(parts.State, source.Id) is not [_, ..] nodes)
            return End(GitRunState.Queued, GitOrders.NoNode.Message);
        var node = nodes[run.Attempts % nodes.Count];
        var token = AccessToken.Create(AccessToken.Access, parts.State.Cluster!.CaCertificatePem);
        var begin = new BeginGitRun { Run = run.Number, Node = node.Hostname, Login = LoginOf(token, owner) };
        if (!await parts.ProposeAsync(source, new ChangeSource { Begin = begin }, stop) || Now is not { } begun
            || parts.Find(source)?.SettingsRevision != source.SettingsRevision)
            return Now?.Login == token.Id ? End(GitRunState.Queued, "") : null;
        var order = OrderOf(begun, secrets, token);
        log.Add(Introduce(begun));
        return await DeployAsync(node, order, token.Id, stop) is { } result && Now?.Login == token.Id
            ? await JudgeAsync(order, result, stop) : null;
    }

    private string Introduce(GitRun begun) =>
        $"{(begun.State == GitRunState.Planning ? "planning" : "deploying")} stack {run.Stack} on {begun.Node}"
        + (run.ApprovedBy.Length > 0 ? $", approved by {run.ApprovedBy}" : "")
        + $"\n{GitRuns.Describe(run.Commit)}: {run.Commit.Subject}";

    private DeployOrder OrderOf(GitRun begun, GitSecrets secrets, AccessToken token) => new DeployOrder
    {
        Remote = new GitRemote(RemoteOf(secrets)) { Settings = SourceLayout.With(source.Settings, begun.Layout) },
        Ref = source.FindPull(run.Pull?.Number ?? 0)?.Ref ?? RefChoice.RefOf(source.Settings, run.Commit),
        Commit = run.Commit.Id, Directory = begun.Layout.Directory, Stack = run.Pull?.Parent ?? run.Stack,
        OnlyPlans = begun.State == GitRunState.Planning, Token = token.Text, Preview = run.Pull?.Name ?? "",
    };

    private GitRemote RemoteOf(GitSecrets secrets) => run.Pull is { } pull
        ? GitOrders.RemoteOfPull(source, secrets, pull.IsFork, source.Settings.PreviewsUseSops)
        : GitOrders.RemoteOf(source, secrets, opensFiles: true);

    private Login LoginOf(AccessToken token, SourceOwner owner) => new Login
    {
        Id = token.Id, Hash = ByteString.CopyFrom(token.Hash), Kind = LoginKind.Git, Name = source.Name,
        CreatedMs = parts.NowMs, ExpiresMs = parts.NowMs + (long)s_tokenLife.TotalMilliseconds, CreatedBy = owner.Name,
        Run = new GitOrigin { Source = source.Name, Run = run.Number, Commit = run.Commit, Pull = run.Pull },
        Grants =
        {
            new Grant { Stack = run.Stack, Role = UserRole.Deployer, Logs = owner.Rights.Has(Right.Logs, run.Stack) },
        },
    };

    /// <returns>Null if a user has ended the attempt, for example by a pause.</returns>
    private async Task<DeployResult?> DeployAsync(Node node, DeployOrder order, string login, CancellationToken stop)
    {
        DeployResult? result = null;
        await Together.RunAsync(
            stop,
            async ended => result = await parts.Orders.DeployAsync(node, order, log, ended),
            async ended =>
            {
                for (var revision = parts.State.Revision; Now?.Login == login;)
                    revision = (await parts.Work.Store.WaitForRevisionAfterAsync(revision, ended)).Revision;
            });
        await parts.Work.Store.ReadBarrierAsync(stop);
        return result;
    }

    private async Task<EndGitRun?> JudgeAsync(DeployOrder order, DeployResult result, CancellationToken stop)
    {
        var error = GitRuns.Clean(result.Error, ErrorMost);
        if (Now is { AppliedRevision: > 0 } applied)
            return await JudgeAppliedAsync(new RunVerdict(parts, source, applied, log), result, error, stop);
        if (result.Problem is { } problem)
            return End(
                IsLasting(problem) ? GitRunState.Failed : GitRunState.Queued,
                GitOrders.Clean(problem).Message);
        return result.ExitCode switch
        {
            Done when order.OnlyPlans => End(
                GitRunState.AwaitsApproval, $"the plan awaits approval: orc git approve {source.Name} {run.Number}"),
            Usage => End(GitRunState.Failed, $"its files are invalid: {new PrivateText(error)}"),
            Failed when WasDisturbed() => End(
                GitRunState.Queued, $"a node was lost, away or drained during the attempt: {new PrivateText(error)}"),
            Failed => End(GitRunState.Failed, $"nothing was applied: {new PrivateText(error)}"),
            _ => End(GitRunState.Queued, $"orc has ended with exit code {result.ExitCode}: {new PrivateText(error)}"),
        };
    }

    // A new commit replaces a run whose commit is gone, but nothing replaces a repair.
    private bool IsLasting(GitProblem problem) =>
        problem.Kind == GitProblemKind.BadCommit || (run.IsRepair && problem.Kind == GitProblemKind.NoRef);

    // An apply needs the node that builds, and asks all nodes about paths. Their failure is no fault of the commit.
    private bool WasDisturbed() => run.Attempts < DisturbedAttemptsMost
        && (_sessions.Contains(null) || _sessions.Except(parts.ListSessions()).Any()
            || _builders.Except(ListBuilders(parts, source)).Any());

    private static List<string> ListBuilders(SourceParts parts, GitSource source) =>
        [.. SourceSteps.ChooseNodes(parts.State, source.Id).Select(node => node.Id)];

    private static Task<EndGitRun> JudgeAppliedAsync(
        RunVerdict verdict, DeployResult result, string error, CancellationToken stop) => result switch
        {
            { Problem: null, ExitCode: Done } => Task.FromResult(verdict.Succeed()),
            { Problem: null, ExitCode: Failed } => verdict.FailAsync(error, stop),
            _ => verdict.AwaitAsync(stop),
        };

    private static EndGitRun End(GitRunState state, string message) =>
        new EndGitRun { State = state, Message = message };
}
