using System.Net;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Sources;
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
        var verdict = StackJudge.Conclude(run.Stack, services);
        return new EndGitRun
        {
            State = GitRunState.Succeeded, Message = verdict.IsPlanned ? verdict.Message : "all services are up",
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

    public async Task<EndGitRun> FailAsync(string reason, CancellationToken stop)
    {
        if (parts.Find(source) is not { } now
            || !SourceSteps.MayRollBack(now, run, parts.State.Histories.GetValueOrDefault(run.Stack)))
            return Failure(reason);
        try
        {
            var request = new RevertStackRequest { Stack = run.Stack, Number = run.EarlierApply };
            // The failed version must not stay because one directory cannot take its edits back.
            var consent = new Consent([FindingKind.StuckEdit.Name])
            {
                Command = $"orc stack rollback {run.Stack} --to {run.EarlierApply}",
            };
            await parts.Stacks.RevertAsync(request, consent, CreateCaller(), stop);
            return Failure($"{reason}; the stack was rolled back to apply {run.EarlierApply}");
        }
        catch (RpcException e)
        {
            return Failure(
                $"{reason}; the stack cannot be rolled back: {new PrivateText(HideOthers(e.Status.Detail))}");
        }
    }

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
            return new AnswerMask(parts.State, RightsOnStack, run.Stack).Apply(verdict);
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

    private Rights RightsOnStack => new Rights([new Grant { Stack = run.Stack, Role = UserRole.Deployer }]);

    private string HideOthers(string text) => new ForeignNames(parts.State, RightsOnStack).Hide(text);

    // The rollback has the rights of the run, so it cannot bring back what a withdrawn permit forbids.
    private Caller CreateCaller()
    {
        var login = parts.State.Accounts.Logins.GetValueOrDefault(run.Login)
            ?? throw Refusals.Denied("the token of the run was revoked");
        var caller = new Caller(null, "", false, new IPEndPoint(IPAddress.None, 0))
        {
            Login = login, Rights = RightsOnStack, Stack = run.Stack,
        };
        var record = new AuditRecord
        {
            AtMs = parts.NowMs, User = caller.Name, Login = login.Id, Method = "Api/RevertStack", Stack = run.Stack,
            Action = $"roll back stack {run.Stack}", TokenMadeBy = login.CreatedBy, Origin = login.Run,
        };
        return caller with { Actor = new Actor(caller.Actor) { Call = record } };
    }

    private static EndGitRun Failure(string message) => new EndGitRun { State = GitRunState.Failed, Message = message };
}
