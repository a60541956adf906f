using Orchestrator.Model.Changes;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Services;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Lists all findings of a change. It compares the states before and after the change, so the result does not
/// depend on the way by which the change has come.</summary>
public static class ChangeFindings
{
    /// <summary>Returns the lightest findings first. A change that the state refuses has only the remarks.</summary>
    public static IReadOnlyList<ChangeFinding> Of(ClusterState state, Change change, ChangeFacts facts)
    {
        var (after, result) = state.Apply(change, state.Revision + 1, state.Term);
        var found = result.Refusal is null ? facts.Remarks.Concat(Compare(state, after, change, facts)) : facts.Remarks;
        return
        [
            .. found.GroupBy(finding => finding.Id.Length > 0 ? finding.Id : finding.Describe())
                .Select(same => same.MaxBy(finding => finding.Weight)!).OrderBy(finding => finding.Weight),
        ];
    }

    private static IEnumerable<ChangeFinding> Compare(
        ClusterState before, ClusterState after, Change change, ChangeFacts facts)
    {
        var records = WrittenData.Index(before);
        var stacks = StackChange.All(before, after, change).ToList();
        var demand = change.Operations.Select(operation => operation.ChangeAccounts?.UpdatePolicy)
            .FirstOrDefault(request => request?.Demands is not null);
        return
        [
            .. demand is null ? stacks.SelectMany(stack => new SpecChecks(stack).Find())
                : new DemandPlan(before, after, demand.Stack).ListFindings(),
            .. change.Operations.Select(operation => OfScale(before, operation.ScaleService)).OfType<ChangeFinding>(),
            .. stacks.SelectMany(stack => new GapChecks(stack, facts).Find().Concat(LabelChecks.Of(stack, facts))),
            .. stacks.SelectMany(stack => OfData(stack, after, records, facts)),
            .. UntiedChecks.OfMoves(before, after, facts), .. HolderChecks.Of(before, after),
            .. MemberChecks.Of(before, after), .. RemovalChecks.OfMoves(before, change),
            .. MoveChecks.Of(before, after, facts, stacks.Exists(stack => stack.IsReturn)),
        ];
    }

    private static ChangeFinding? OfScale(ClusterState state, ScaleService? scale) =>
        scale is null || state.Services.GetValueOrDefault(scale.ServiceId) is not { } service ? null
            : ScaleObstacles.Find(state, service, scale.Replicas);

    // The data of a preview is a copy that ends with it, so only the data outside of it needs a consent.
    private static IEnumerable<ChangeFinding> OfData(
        StackChange stack, ClusterState after, ILookup<string, WrittenData> records, ChangeFacts facts)
    {
        if (PreviewNames.IsPreview(stack.Name))
            return ChangeFinding.NotesOf(FindingKind.ProjectFiles, facts.Edits.SelectMany(edits => edits.Stuck));
        return
        [
            .. new MountChecks(stack, records, facts).Find(), .. new WriterChecks(stack, after, records, facts).Find(),
            .. new ValueChecks(stack, facts).Find(), .. new FileChecks(stack, records, facts).Find(),
            .. new ReturnChecks(stack, after, facts).Find(), .. new ProjectChecks(stack, records, facts).Find(),
            .. new ReplicaChecks(stack, after).Find(), .. new EmptyMountChecks(stack, after).Find(),
            .. OpenPortChecks.Of(stack),
            .. new UntiedChecks(stack, facts).Find(), .. UnusedBackupChecks.Of(stack),
            .. PasswordChecks.Of(stack, after),
        ];
    }
}
