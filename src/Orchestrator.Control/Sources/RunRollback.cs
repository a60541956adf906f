using System.Net;
using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Sources;

/// <summary>Takes back the apply of a failed run, and waits for the result.</summary>
internal sealed class RunRollback(SourceParts parts, GitSource source, GitRun run)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(200);

    /// <returns>The words that tell what was done, or null if the run must leave the stack as it is.</returns>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        if (FindApplies() is not [.., var failed] applies)
            return null;
        if (EarlierApplies.FindLastUp(parts.State, applies) is not { } target)
            return "nothing was rolled back, because no earlier apply was up";
        var changed = EarlierApplies.FindChanged(target.Spec, failed.Spec);
        var waited = TimeSpan.FromMilliseconds(Math.Max(0, parts.NowMs - failed.AtMs));
        var verdict = await JudgeAsync(run.AppliedRevision, changed, waited, () => FindApplies() is null, stop);
        if (FindApplies() is null)
            return null;
        if (verdict.State != VerdictState.Failed)
            return "nothing was rolled back, because no service of this commit has failed";
        try
        {
            return await RollBackAsync(target, [.. verdict.Causes.Select(cause => cause.Name)], changed, stop);
        }
        catch (RpcException e)
        {
            var problem = new ForeignNames(parts.State, Rights.OfDeployer(run.Stack)).Hide(e.Status.Detail);
            return $"the stack cannot be rolled back: {new PrivateText(problem)}";
        }
    }

    // A later step of a person wins over the rollback.
    private RepeatedField<StackApply>? FindApplies() =>
        parts.Find(source) is { } now && parts.State.Histories.GetValueOrDefault(run.Stack) is { } history
        && SourceSteps.MayRollBack(now, run, history) ? history.Applies : null;

    private async Task<string> RollBackAsync(
        StackApply target, List<string> failed, List<string> changed, CancellationToken stop)
    {
        var (state, caller) = (parts.State, CreateCaller());
        var plan = new WayBack(state, target) { Failed = failed }.Plan();
        // The failed version must not stay because one directory cannot take its edits back.
        var consent = new Consent([FindingKind.StuckEdit.Name])
        {
            Command = $"orc rollback {run.Stack}/ --to {target.Number}",
        };
        var stack = parts.Stacks.ResolveReturn(state, target, plan, caller) with { Consent = consent };
        var done = await parts.Stacks.CommitAsync(stack, "", caller, stop);
        var verdict = await JudgeAsync(done.Revision, changed, TimeSpan.Zero, HasSuccessor, stop);
        string[] outcome = verdict.State == VerdictState.Failed
            ? [$"but {string.Join(", ", verdict.Causes.Select(cause => cause.Name))} did not come up again"] : [];
        return string.Join("; ", [$"the stack was rolled back to apply {target.Number}", .. outcome, .. plan.Notes]);
    }

    private bool HasSuccessor() => parts.Find(source)?.LastRunOf(run.Stack)?.Number != run.Number;

    /// <param name="waited">The time that has passed since the change.</param>
    /// <param name="isNeedless">Ends the wait without a verdict.</param>
    private async Task<Verdict> JudgeAsync(
        ulong revision, List<string> services, TimeSpan waited, Func<bool> isNeedless, CancellationToken stop)
    {
        var limit = source.Settings.TimeoutMs > 0
            ? TimeSpan.FromMilliseconds(source.Settings.TimeoutMs) : StackJudge.UsualLimit;
        var change = new AppliedChange(revision) { Judged = services };
        var judge = new StackJudge(run.Stack, change, limit, StackJudge.UsualSettle);
        var began = parts.Time.GetTimestamp();
        while (true)
        {
            var now = waited + parts.Time.GetElapsedTime(began);
            var verdict = judge.Judge(ServiceCounts.OfStack(parts.State, run.Stack), now);
            if (verdict.State != VerdictState.Waiting || isNeedless())
                return verdict;
            await Task.Delay(LookPeriod, parts.Time, stop);
        }
    }

    // The rollback has the rights of the run, so it cannot bring back what a withdrawn permit forbids.
    private Caller CreateCaller()
    {
        var login = parts.State.Accounts.Logins.GetValueOrDefault(run.Login)
            ?? throw Refusals.Denied("the token of the run was revoked");
        var caller = new Caller(null, "", false, new IPEndPoint(IPAddress.None, 0))
        {
            Login = login, Rights = Rights.OfDeployer(run.Stack), Stack = run.Stack,
        };
        var record = new AuditRecord
        {
            AtMs = parts.NowMs, User = caller.Name, Login = login.Id, Method = "Api/RevertStack", Stack = run.Stack,
            Action = $"roll back stack {run.Stack}", TokenMadeBy = login.CreatedBy, Origin = login.Run,
        };
        return caller with { Actor = new Actor(caller.Actor) { Call = record } };
    }
}
