using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Isolating;

/// <summary>Applies the demands of the cluster's owner to the specs of services.</summary>
public static class StackDemands
{
    /// <summary>The name of the policy whose demands hold for all stacks, also for later ones.</summary>
    public const string AllStacks = "*";

    /// <summary>Returns the level and the list that hold for a stack or a preview.</summary>
    public static Demands DemandsOn(this AccountRecords accounts, string stack)
    {
        Demands Of(string name) => accounts.Policies.GetValueOrDefault(name)?.Demands ?? new Demands();
        var own = Of(PreviewNames.RootOf(stack));
        var previews = PreviewNames.IsPreview(stack) ? own.Previews.AtLeast(Of(AllStacks).Previews) : Isolation.None;
        var common = own.Exempt ? own : Of(AllStacks);
        return new Demands
        {
            Isolation = own.Isolation.AtLeast(common.Isolation).AtLeast(previews), Egress = own.Egress ?? common.Egress,
        };
    }

    public static bool IsUnder(this Service service, string policy, int level) => policy == AllStacks
        ? level >= FormatLevel.Fifth || PreviewNames.IsPreview(service.Stack)
        : PreviewNames.RootOf(service.Stack) == policy;

    /// <summary>Returns the stack with the specs that its services get. It may be the given object.</summary>
    public static StackSpec Raise(ClusterState state, StackSpec stack)
    {
        var services = stack.Services.Select(state.Accounts.DemandsOn(stack.Name).Raise).ToList();
        if (services.SequenceEqual(stack.Services))
            return stack;
        var raised = stack.Clone();
        raised.Services.Clear();
        raised.Services.Add(services);
        return raised;
    }

    /// <summary>Returns the spec with these demands in place of earlier ones. It may be the given object.</summary>
    public static ServiceSpec Raise(this Demands demands, ServiceSpec spec)
    {
        var written = spec.WithoutDemands();
        if (written.Container is null || demands.AreMetBy(written))
            return written;
        var raised = new ServiceSpec(written) { DemandedEgress = demands.Egress?.Clone() };
        if (demands.Isolation <= written.IsolationLevel())
            return raised;
        raised.Raised = new RaisedIsolation { Written = written.IsolationLevel(), Demanded = demands.Isolation };
        raised.Container.Isolation = demands.Isolation;
        return raised;
    }

    /// <summary>Leaves a spec as it is if one of its settings would defeat the demands.</summary>
    internal static ServiceSpec RaiseIfPossible(this Demands demands, ServiceSpec spec) =>
        demands.Raise(spec) is var raised && !IsolationConflicts.Of(raised).Any() ? raised : spec;

    /// <summary>Returns the spec as its author wrote it. It may be the given object.</summary>
    public static ServiceSpec WithoutDemands(this ServiceSpec spec)
    {
        if (spec is { Raised: null, DemandedEgress: null })
            return spec;
        var written = new ServiceSpec(spec) { Raised = null, DemandedEgress = null };
        // A client that has changed the level of a raised spec means its own level.
        if (spec.Raised is { } raised && raised.Demanded == spec.Container?.Isolation)
            written.Container.Isolation = raised.Written;
        return written;
    }

    public static bool AreMetBy(this Demands demands, ServiceSpec spec) =>
        (demands.Isolation == Isolation.None || spec.IsolationLevel() >= demands.Isolation)
        && (demands.Egress is null || (spec.DemandedEgress is { } list && IsWithin(list, demands.Egress)));

    /// <summary>Below level 4 the spec stays, because all servers must compute the same state.</summary>
    internal static ServiceSpec Raise(Draft draft, string stack, ServiceSpec spec) =>
        draft.Level < FormatLevel.Fourth ? spec : draft.Accounts.DemandsOn(stack).Raise(spec);

    /// <summary>Refuses services that cannot have their isolation, including the demanded one.</summary>
    /// <param name="others">Further services, which these may join.</param>
    internal static Refusal? Check(
        Draft draft, string stack, IEnumerable<ServiceSpec> services, IEnumerable<ServiceSpec>? others = null)
    {
        if (draft.Level < FormatLevel.Fourth)
            return null;
        var demands = draft.Accounts.DemandsOn(stack);
        var raised = services.Select(demands.Raise).ToList();
        if (draft.Level < FormatLevel.Fifth && raised.Exists(spec => EgressLists.HasInternet(spec.Egress)))
            return Refuse.Invalid(LevelErrors.TooEarly(EgressLists.InternetFeature));
        var all = raised.Concat((others ?? []).Select(demands.Raise));
        var errors = raised.SelectMany(spec => IsolationConflicts.Errors(spec, all)).Take(20).ToList();
        return errors.Count == 0 ? null : Refuse.Invalid(string.Join("; ", errors));
    }

    private static bool IsWithin(EgressList list, EgressList limit)
    {
        if (list.Equals(limit))
            return true;
        var allowed = EgressLists.Entries(limit);
        return EgressLists.Entries(list).All(entry => allowed.Any(each => each.Covers(entry)));
    }
}
