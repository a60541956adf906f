using Orchestrator.Model.Images;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Reads the history of a stack.</summary>
public static class EarlierApplies
{
    /// <summary>Returns the applies, oldest first. A stack from an earlier release has only its present one.</summary>
    public static IReadOnlyList<StackApply> Of(ClusterState state, Stack stack) =>
        state.Histories.GetValueOrDefault(stack.Name)?.Applies ??
        [
            new StackApply
            {
                Stack = stack.Name, Number = 1, Revision = stack.Revision, AtMs = stack.UpdatedMs, Spec = stack.Spec,
            },
        ];

    /// <summary>Returns the apply to which a plain rollback returns. An edit that has changed only the text, such as a
    /// comment, leaves nothing to roll back.</summary>
    public static StackApply? FindPrevious(IReadOnlyList<StackApply> applies) => applies.SkipLast(1)
        .LastOrDefault(apply => apply.TextVersion.Length == 0 || !apply.Spec.Equals(applies[^1].Spec));

    /// <summary>Returns the applies with their differences in place of their specs.</summary>
    public static IEnumerable<StackApply> Describe(IReadOnlyList<StackApply> applies) => applies.Select((apply, i) =>
        new StackApply(apply)
        {
            Spec = null,
            Changes = { i > 0 || apply.Number == 1 ? Compare(i > 0 ? applies[i - 1].Spec : new(), apply.Spec) : [] },
        });

    /// <summary>Returns the spec by which a stack returns to an apply. Routes keep their present certificates and
    /// users, as in the rollback of one service.</summary>
    public static StackSpec Restore(ClusterState state, StackApply apply)
    {
        var spec = UpdateRecords.Refresh(apply.Spec.Clone(), state.Services.GetValueOrDefault, reverts: true);
        foreach (var (index, service) in spec.Services.Index().ToList())
            if (state.Services.GetValueOrDefault(ServiceIds.Of(spec.Name, service.Name)) is { } current)
                spec.Services[index] = HttpRoutes.KeepCertificates(current.Spec, KeepScale(state, current, service));
        KeepRouteSecrets(state, spec);
        KeptVolumes.Resolve(state, spec);
        return spec;
    }

    /// <summary>Warns of each version that a return to the apply would bring back after its rollback.</summary>
    public static IEnumerable<string> FindRolledBack(ClusterState state, StackApply apply) =>
        from spec in apply.Spec.Services
        let service = state.Services.GetValueOrDefault(ServiceIds.Of(apply.Stack, spec.Name))
        where service is not null && SpecDifference.ReplacesReplicas(service.Spec.WithoutDemands(), spec)
        let version = service.History
            .LastOrDefault(old => !SpecDifference.ReplacesReplicas(old.Spec.WithoutDemands(), spec))
        where version is not null && service.History.SkipWhile(old => old.Version != version.Version)
            .Select(later => later.Version).Append(service.Version).ElementAt(1) < version.Version
        select $"service {spec.Name} returns to version {version.Version}, which was rolled back after this apply";

    /// <summary>Warns of each secret whose earlier content the routes do not get back.</summary>
    public static IEnumerable<string> FindKeptSecrets(StackApply apply, StackSpec restored) =>
        RouteSecretsOf(restored).Except(RouteSecretsOf(apply.Spec)).Select(secret =>
            $"the routes keep the present content of secret {secret.Name}; only an apply changes their users");

    /// <summary>Warns of each protection that a route loses. It is not kept, because a wrong one may be the reason for
    /// the rollback.</summary>
    public static IEnumerable<string> FindOpenedRoutes(ClusterState state, StackSpec restored) =>
        from route in restored.Services.SelectMany(service => service.Http)
        from present in state.Stacks[restored.Name].Spec.Services.SelectMany(service => service.Http)
        where HttpRoutes.Name(present) == HttpRoutes.Name(route)
        from key in ProtectionsOf(present).Except(ProtectionsOf(route))
        select $"the route {HttpRoutes.Name(route)} loses its {key}, which a later apply has added";

    private static IEnumerable<string> ProtectionsOf(HttpRoute route)
    {
        if (route.Options?.Allow.Count > 0)
            yield return "allow";
        if (route.Options?.BasicAuth is not null)
            yield return "basic_auth";
        if (route.Options?.ForwardAuth is not null)
            yield return "forward_auth";
    }

    private static IEnumerable<RouteSecret> RouteSecretsOf(StackSpec spec) =>
        spec.Services.SelectMany(service => service.Http).SelectMany(route => route.OptionSecrets());

    // The plan would otherwise announce a content that nobody gets.
    private static void KeepRouteSecrets(ClusterState state, StackSpec spec)
    {
        var used = spec.Services.SelectMany(SecretUsers.VersionsIn).ToHashSet();
        var present = state.Stacks.GetValueOrDefault(spec.Name)?.Spec.Secrets ?? [];
        foreach (var (index, old) in spec.Secrets.Index().Where(each => !used.Contains(each.Item.Version)).ToList())
            if (present.FirstOrDefault(now => (now.Kind, now.Name) == (old.Kind, old.Name)) is { } kept
                && used.Contains(kept.Version))
                spec.Secrets[index] = kept.Clone();
    }

    // A number that no apply has set comes from scaling, which the rollback must not undo.
    private static ServiceSpec KeepScale(ClusterState state, Service current, ServiceSpec earlier) =>
        state.Stacks.GetValueOrDefault(current.Stack) is { } stack && Of(state, stack) is [.., var last]
        && last.Spec.Services.Any(applied => applied.Name == current.Name && applied.Replicas != current.Spec.Replicas)
            ? Services.ReturnedSpecs.KeepReplicas(current.Spec, earlier, state.FormatLevel) : earlier;

    private static IEnumerable<string> Compare(StackSpec before, StackSpec after)
    {
        var old = before.Services.ToDictionary(service => service.Name);
        return after.Services
            .SelectMany(
                service => old.TryGetValue(service.Name, out var was) ? ServiceFields.Differences(was, service)
                    : ["added"],
                (service, change) => $"{service.Name}: {change}")
            .Concat(old.Keys.Except(after.Services.Select(service => service.Name)).Select(name => $"{name}: removed"));
    }
}
