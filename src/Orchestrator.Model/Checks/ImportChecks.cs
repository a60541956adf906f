using Orchestrator.Model.Findings;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Warns if a new spec stops a replica that may be in the middle of an import. The spec is not refused,
/// because it may correct a health check that can never pass.</summary>
public static class ImportChecks
{
    public static IEnumerable<ChangeFinding> Of(ClusterState state, StackSpec stack) =>
        from spec in StackDemands.Raise(state, stack).Services
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
        where known is not null
        let replica = state.ReplicasOf(known.Id).All
            .FirstOrDefault(r => r.Desired == DesiredState.DesiredRunning && r.MayBeImporting())
        where replica is not null && SpecDifference.ReplacesReplicas(known.Spec, spec, state.FormatLevel)
        select new ChangeFinding(
            FindingKind.StoppedImport, spec.Name,
            $"service {spec.Name}: this change stops {ReplicaText.Name(replica)}, which writes data and was never "
            + "healthy, so an import or a migration may stay incomplete",
            $"`orc logs {known.Id}` shows what it does");
}
