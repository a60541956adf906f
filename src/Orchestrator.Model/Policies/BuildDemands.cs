using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Finds the level that the cluster's owner demands for the steps of a build.</summary>
public static class BuildDemands
{
    /// <summary>Clients need not name their stack, so each stack counts that the images belong to.</summary>
    /// <param name="complete">Returns the complete form of an image's name.</param>
    public static Isolation Of(
        ClusterState state, Rights rights, string stack, IEnumerable<string> images, Func<string, string> complete)
    {
        if (state.Accounts.Policies.Values.All(policy => policy.Demands is null))
            return Isolation.None;
        var names = images.Select(complete).ToHashSet();
        var users = state.Services.Values
            .Where(s => !PreviewNames.IsPreview(s.Stack) && names.Contains(complete(s.Spec.Container.Image)));
        return names.Select(name => PreviewNames.StackOfImage(name) ?? ImageScope.GuessStack(name))
            .Concat(users.Select(service => service.Stack)).Append(stack).Where(each => rights.Has(Right.Deploy, each))
            .Select(each => state.Accounts.DemandsOn(each).Isolation).DefaultIfEmpty().Max();
    }
}
