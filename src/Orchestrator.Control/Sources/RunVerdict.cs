using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Sources;

/// <summary>Ends a run that has applied its stack, and rolls the stack back after a failure.</summary>
internal sealed class RunVerdict(SourceParts parts, GitSource source, GitRun run, RunLog log)
{
    /// <summary>Ends a run whose verdict is good. Its exit code does not tell whether it waits for a person.</summary>
    public EndGitRun Succeed()
    {
        var waited = new WaitSoFar(TimeSpan.Zero, new Dictionary<string, int>());
        var services = ServiceProgress.Of(
            ServiceCounts.OfStack(parts.State, run.Stack), waited, new AppliedChange(run.AppliedRevision));
        var verdict = StackJudge.Conclude(run.Stack, services) with { Services = services };
        return new EndGitRun
        {
            State = GitRunState.Succeeded,
            Message = verdict.IsPlanned ? verdict.Message : verdict.Warnings.FirstOrDefault("all services are up"),
        };
    }

    /// <summary>Judges the rollout on the leader, because the node that waited for it is gone.</summary>
    public async Task<EndGitRun> AwaitAsync(CancellationToken stop)
    {
        if (run.RolledBack)
            return Failure("its rollout has failed; the stack was rolled back");
        var verdict = await JudgeAsync(source.Settings.TimeoutMs, stop);
        // A job may take longer than the limit for services.
        if (verdict.State == VerdictState.StillWorking)
            verdict = await JudgeAsync(0, stop);
        log.Add(PrivateText.Hide(string.Join('\n', verdict.Services)));
        if (verdict.State == VerdictState.Up)
            return Succeed();
        // A rollback would overrule the person who has paused the rollout.
        return verdict.State == VerdictState.WaitsForPerson ? Failure(verdict.Message)
            : await FailAsync(verdict.Message, stop);
    }

    public async Task<EndGitRun> FailAsync(string reason, CancellationToken stop) => Failure(
        await new RunRollback(parts, source, run).RunAsync(stop) is { } outcome ? $"{reason}; {outcome}" : reason);

    private async Task<StackVerdict> JudgeAsync(long timeoutMs, CancellationToken stop)
    {
        var request = new AwaitStackRequest
        {
            Stack = run.Stack, Revision = run.AppliedRevision,
            TimeoutMs = timeoutMs
        };
        try
        {
            var verdict = await parts.Watches.JudgeAsync(request, stop).LastAsync(stop);
            return new AnswerMask(parts.State, Rights.OfDeployer(run.Stack), run.Stack).Apply(verdict);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return new StackVerdict
            {
                State = VerdictState.Failed,
                Message = $"stack {run.Stack} was removed meanwhile"
            };
        }
    }

    private static EndGitRun Failure(string message) => new EndGitRun { State = GitRunState.Failed, Message = message };
}
