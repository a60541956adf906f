using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Finds the stack as it would be without one apply. Whatever that apply has not changed stays as it is now,
/// and so does each later step of a person.</summary>
/// <param name="before">The apply before the failed one.</param>
internal sealed class EarlierRelease(ClusterState state, StackApply before, StackApply failed, StackSpec present)
{
    public StackApply Compose()
    {
        var earlier = before.Clone();
        earlier.Spec.Services.Clear();
        earlier.Spec.Services.Add(before.Spec.Services.Select(Choose).OfType<ServiceSpec>().Select(s => s.Clone()));
        return earlier;
    }

    private static ServiceSpec? Find(StackSpec stack, string name) =>
        stack.Services.FirstOrDefault(spec => spec.Name == name);

    private ServiceSpec? Choose(ServiceSpec earlier)
    {
        if (Find(failed.Spec, earlier.Name) is not { } applied)
            return earlier;
        if (Find(present, earlier.Name) is not { } now)
            return null;
        if (ServiceFields.Differences(earlier.WithoutDefaults(), applied.WithoutDefaults()).Count == 0)
            return now;
        // The version before the apply may never have come up, and a rollback may have chosen another one already.
        var version = SpecDifference.ReplacesReplicas(now, applied) ? now
            : !SpecDifference.ReplacesReplicas(earlier, applied) ? earlier
            : state.Services[ServiceIds.Of(failed.Stack, earlier.Name)].LastGood()?.Spec.WithoutDemands() ?? earlier;
        return SpecDifference.ReplacesReplicas(version, earlier) ? version : earlier;
    }
}
