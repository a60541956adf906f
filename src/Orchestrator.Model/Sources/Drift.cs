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
           let wanted = WithPresentImages(stack.Spec, state.Services.GetValueOrDefault)
           let actions = StackPlan.Compute(state, wanted).Where(IsChange).ToList()
           where actions.Count > 0
           select new StackDrift { Stack = stack.Name, Actions = { actions } },
    ];

    /// <summary>No commit can name the new digest of a tag, so an update of an image is no drift.</summary>
    /// <param name="find">Finds a service by its id.</param>
    internal static StackSpec WithPresentImages(StackSpec applied, Func<string, Service?> find)
    {
        Service? Find(ServiceSpec service) => find(ServiceIds.Of(applied.Name, service.Name));
        var spec = applied.Clone();
        var updated = applied.Services.Where(each => each.AutoUpdate is not null || WasUpdated(Find(each))).ToList();
        foreach (var (index, service) in applied.Services.Index())
            if (updated.Exists(owner => owner.Name == service.Name || UpdateSpecs.IsStepOf(owner, service))
                && Find(service)?.Spec is { } now && now.Container.Image == service.Container.Image)
                spec.Services[index] = service.WithDigest(now.Container.ImageDigest, now.ImagePlatforms);
        return spec;
    }

    // A network that the stack has dropped stays while others use it.
    private static bool IsChange(PlannedAction action) =>
        action is not ({ Verb: PlannedVerb.Unchanged } or { Verb: PlannedVerb.Remove, Kind: "network" });

    private static bool WasUpdated(Service? service) => service?.UpdateRecord?.Updates.Any(update =>
        service.Spec.Container.ImageDigest is var now && (update.Digest == now || update.EarlierDigest == now)) == true;
}
