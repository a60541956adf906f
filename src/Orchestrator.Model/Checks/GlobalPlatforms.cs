using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>
/// Refuses an image that would take a global service from its nodes. Such a service has no slot where its image cannot
/// run. So no rollout would fail, and a job would count as done without a run.
/// </summary>
public static class GlobalPlatforms
{
    /// <summary>Returns an error for each such service of a stack, whose platforms are recorded.</summary>
    public static IEnumerable<ChangeFinding> Errors(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        where spec is { Mode: ServiceMode.Global, ImagePlatforms.Count: > 0 }
        let known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
        where known?.Spec.Container.ImageDigest != spec.Container.ImageDigest
        let lost = LostNodes(state, spec, known)
        where lost.Count > 0
        select new ChangeFinding(
            FindingKind.LostPlatform, spec.Name,
            $"service {spec.Name}: node {lost[0].Hostname} cannot run the image {spec.Container.Image}, which is "
            + SpecPlatforms.Describe(spec.ImagePlatforms),
            $"use an image that is also for {SpecPlatforms.Of(lost[0])}, or limit the global service with "
            + "`platform:`");

    // A node that is away does not count, because `build:` cannot build for it.
    private static List<Node> LostNodes(ClusterState state, ServiceSpec spec, Service? known)
    {
        var asked = state.Nodes.Values.Where(node => NodeRules.Asks(spec, node, state.Cluster))
            .OrderBy(node => node.Hostname, StringComparer.Ordinal).ToList();
        var unfit = asked.FindAll(node => !SpecPlatforms.RunsImage(spec, node));
        if (unfit.Count == asked.Count)
            return unfit;
        return unfit.FindAll(node => known is not null && NodeRules.Suits(known.Spec, node, state.Cluster)
            && node is { Status: NodeStatus.NodeReady, Availability: Availability.Active });
    }
}
