using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;

namespace Orchestrator.Simulation.Users;

/// <summary>Rolls the stack of <see cref="ReleaseStory"/> back, as the leader, a source or a person without a
/// target does.</summary>
internal sealed class ReturnStack(Rules rules, bool isAutomatic) : UserAction
{
    public const string Source = "git";

    public override string Text => $"roll back {ReleaseStory.Stack} {(isAutomatic ? "as a source" : "by hand")}";

    public override string Subject => $"stack {ReleaseStory.Stack}";

    public override Operation? ToOperation(ClusterState state)
    {
        if (state.Histories.GetValueOrDefault(ReleaseStory.Stack) is not { } history
            || rules.FindLastUp(state, history.Applies) is not { } target)
            return null;
        var plan = rules.PlanReturn(state, target, isAutomatic);
        var failure = isAutomatic ? FailedRelease.Find(state, ReleaseStory.Stack)?.Plan.Failure : null;
        return new Operation
        {
            PutStack = new PutStack
            {
                Spec = plan.Spec, Reverts = true, SkippedJobs = { plan.SkippedJobs },
                CountsUpdates = plan.CountsUpdates, Failure = failure,
                AppliedBy = isAutomatic ? Source : "ann", ExpectedRevision = state.Stacks[ReleaseStory.Stack].Revision,
            },
        };
    }

    // `WaysBack` checks the result.
    public override bool IsDone(ClusterState state) => true;
}
