using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Compares stacks with their last good commits. It needs no repository, so it also works while the forge is
/// down.</summary>
public static class Drift
{
    public static IReadOnlyList<StackDrift> Of(ClusterState state, GitSource source) =>
    [
        .. from stack in source.Stacks
           where stack.Spec is not null && stack.IsDeployable()
           where !source.Runs.Any(run => run.Stack == stack.Name && run.State == GitRunState.Deploying)
           // A repair would start the stack that a person has stopped.
           where !state.Services.Values.Any(service => service.Stopped && service.Stack == stack.Name)
           let actions = StackPlan.Compute(state, WithPresentImages(state, stack.Spec)).Where(IsChange).ToList()
           where actions.Count > 0
           select new StackDrift { Stack = stack.Name, Actions = { actions } },
    ];

    // A network that the stack has dropped stays while others use it.
    private static bool IsChange(PlannedAction action) =>
        action is not ({ Verb: PlannedVerb.Unchanged } or { Verb: PlannedVerb.Remove, Kind: "network" });

    // The file has asked the cluster to update these images, so their new digests are no drift.
    private static StackSpec WithPresentImages(ClusterState state, StackSpec applied)
    {
        var spec = applied.Clone();
        foreach (var service in spec.Services.Where(each => UpdateSpecs.FindOwner(spec, each) is not null))
            if (state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name))?.Spec.Container is { } now
                && now.Image == service.Container.Image)
                service.Container.ImageDigest = now.ImageDigest;
        return spec;
    }
}
