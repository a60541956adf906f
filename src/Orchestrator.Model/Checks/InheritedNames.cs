using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the roles on a name that a removed stack has left.</summary>
public static class InheritedNames
{
    /// <param name="state">The state before the roles are given.</param>
    /// <param name="giver">The rights of the person who reads the findings.</param>
    public static IEnumerable<ChangeFinding> Find(ClusterState state, IEnumerable<Grant> added, Rights giver) =>
        from stack in added.Select(grant => PreviewNames.RootOf(grant.Stack)).Distinct()
        where stack != Rights.Cluster
        let own = new StackBelongings(state, stack)
        where own.IsLeftOver
        let text = BelongingText.DescribeInheritance(
            stack, giver.OwnsCluster ? own.All : BelongingText.ForOthers(own.All))
        select new ChangeFinding(FindingKind.UsedName, "", text) { Stack = stack }.Identify("role");
}
