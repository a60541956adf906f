using Orchestrator.Model.Changes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Lists the consequences of a change that a person must accept. It compares the states before and after the
/// change, so the result does not depend on the way by which the change has come.</summary>
public static class ChangeFindings
{
    /// <summary>A change that the state would refuse has no risks.</summary>
    public static IReadOnlyList<Risk> Of(ClusterState state, Change change, ChangeFacts facts)
    {
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        if (result.Refusal is not null)
            return [];
        var records = WrittenData.Index(state);
        IEnumerable<Risk> OfStack(StackChange stack) =>
        [
            .. new MountChecks(stack, records, facts).Find(), .. new WriterChecks(stack, after, records, facts).Find(),
            .. new ValueChecks(stack, facts).Find(), .. new FileChecks(stack, records, facts).Find(),
        ];
        var risks = StackChange.All(state, after, change).SelectMany(OfStack)
            .Concat(new UnnamedChecks(state, after, facts).Find(records));
        return [.. risks.DistinctBy(risk => risk.Id)];
    }
}
