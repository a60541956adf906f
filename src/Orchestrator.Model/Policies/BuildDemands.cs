using Orchestrator.Model.Egress;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Finds the level and the list that the cluster's owner demands for the steps of a build.</summary>
public static class BuildDemands
{
    /// <summary>Returns the demands for the build of an untrusted preview, unless its owner demands more. A stranger's
    /// build needs packages from the internet, but must not read the private network.</summary>
    public static Demands OfStranger(ClusterState state, string stack, Login? caller, bool distrusts) =>
        PreviewPermits.IsTrusted(state, stack, caller, distrusts)
            ? new Demands()
            : new Demands { Isolation = Isolation.User, Egress = new EgressList { Allowed = { "*" } } };

    /// <summary>Clients need not name their stack, so each stack counts that the images belong to.</summary>
    /// <param name="complete">Returns the complete form of an image's name.</param>
    public static Demands Of(
        ClusterState state, Rights rights, string stack, IEnumerable<string> images, Func<string, string> complete)
    {
        if (state.Accounts.Policies.Values.All(policy => policy.Demands is null))
            return new Demands();
        var names = images.Select(complete).ToHashSet();
        var users = state.Services.Values
            .Where(s => !PreviewNames.IsPreview(s.Stack) && names.Contains(complete(s.Spec.Container.Image)));
        // A wrong guess must not bring the demands on all stacks to a stack that has others.
        var guessed = names.Select(name => PreviewNames.StackOfImage(name) ?? ImageScope.GuessStack(name))
            .Where(each => PreviewNames.IsPreview(each) || state.Stacks.ContainsKey(each)
                || state.Accounts.Policies.ContainsKey(each));
        var all = guessed.Concat(users.Select(service => service.Stack)).Append(stack)
            .Where(each => each.Length > 0 && rights.Has(Right.Deploy, each)).DefaultIfEmpty(StackDemands.AllStacks)
            .Select(state.Accounts.DemandsOn).ToList();
        return new Demands
        {
            Isolation = all.Select(demands => demands.Isolation).DefaultIfEmpty().Max(),
            Egress = EgressLists.Intersect([.. all.Select(demands => demands.Egress).OfType<EgressList>().Distinct()]),
        };
    }
}
