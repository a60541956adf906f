using Orchestrator.Model.Isolating;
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

    /// <summary>Chooses the apply to which a person returns.</summary>
    /// <param name="number">The number that the person has named, or 0.</param>
    public static ApplyTarget Choose(ClusterState state, IReadOnlyList<StackApply> applies, int number)
    {
        var (stack, history) = (applies[^1].Stack, $"`orc stack history {applies[^1].Stack}`");
        var listed = $"{history} lists those that are kept";
        if (number != 0)
            return new ApplyTarget(
                applies.LastOrDefault(apply => apply.Number == number),
                $"stack {stack} has no apply {number}; {listed}");
        // A script that rolls back after each failed apply must not go back twice.
        if (applies[^1].Failure is not null)
            return new ApplyTarget(applies[^1], "");
        var target = FindLastUp(state, applies) ?? FindWhileDown(state, applies);
        var failed = applies.SkipLast(1).LastOrDefault(apply => HasFailed(state, apply));
        var isBack = failed is not null && failed.Number == applies[^2].Number && failed != target
            && applies.Any(apply => apply.Number < failed.Number && apply.Spec.Equals(applies[^1].Spec));
        if (failed is null || (target is not null && !isBack))
            return new ApplyTarget(target, $"stack {stack} has no earlier apply; {listed}");
        var problem = isBack ? "was rolled back already" : "has no earlier apply that was up";
        var remedy = $"choose an apply from {history}, and name it with --to";
        return new ApplyTarget(null, $"apply {failed.Number} has failed, and stack {stack} {problem}; {remedy}")
        {
            NeedsChoice = true,
        };
    }

    /// <summary>Returns the newest apply before the last one that was up, or null.</summary>
    public static StackApply? FindLastUp(ClusterState state, IReadOnlyList<StackApply> applies) =>
        Before(applies).LastOrDefault(apply => !HasFailed(state, apply));

    /// <summary>Returns the apply before the last one if that is not up either, because nothing can then be lost.
    /// </summary>
    public static StackApply? FindWhileDown(ClusterState state, IReadOnlyList<StackApply> applies) =>
        applies[^1].Spec.Services.Select(spec => ServiceIds.Of(applies[^1].Stack, spec.Name))
            .All(id => state.Services.GetValueOrDefault(id) is { } service
                && Versions.FateOf(service) == VersionFate.Good)
            ? null : Before(applies).LastOrDefault();

    /// <summary>Returns whether a return to the apply would start something that never came up.</summary>
    public static bool HasFailed(ClusterState state, StackApply apply) => WasRolledBackBySource(state, apply)
        || state.Histories.GetValueOrDefault(apply.Stack)?.Applies
            .Any(later => later.Failure?.Revision == apply.Revision) == true
        || apply.Spec.Services.Any(spec =>
            state.Services.GetValueOrDefault(ServiceIds.Of(apply.Stack, spec.Name)) is { } service
            && (FindFate(service, spec) is VersionFate.Starting or VersionFate.Failed
                || HasNoNode(state, service, spec)));

    /// <summary>Returns the names of the services that the second spec adds or edits.</summary>
    public static List<string> FindChanged(StackSpec before, StackSpec after) =>
        [.. after.WithoutDefaults().Services.Except(before.WithoutDefaults().Services).Select(service => service.Name)];

    /// <summary>Returns the applies with their differences in place of their specs.</summary>
    public static IEnumerable<StackApply> Describe(IReadOnlyList<StackApply> applies) => applies.Select((apply, i) =>
        new StackApply(apply)
        {
            Spec = null,
            Changes = { i > 0 || apply.Number == 1 ? Compare(i > 0 ? applies[i - 1].Spec : new(), apply.Spec) : [] },
        });

    /// <summary>Also says what a return to each apply would bring back.</summary>
    public static IEnumerable<StackApply> Describe(ClusterState state, IReadOnlyList<StackApply> applies) =>
        Describe(applies).Zip(applies, (shown, stored) => new StackApply(shown)
        {
            Failed = HasFailed(state, stored) || IsFailing(state, stored), Warnings = { FindRolledBack(state, stored) },
        });

    /// <summary>Returns what rollbacks, scaling and removals of services have changed since an apply.</summary>
    public static IEnumerable<string> DescribeSince(ClusterState state, StackApply last) =>
        Compare(last.Spec, PresentStacks.WithVersions(state, last.Stack));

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

    // An edit that has changed only the text, such as a comment, leaves nothing to roll back.
    private static IEnumerable<StackApply> Before(IReadOnlyList<StackApply> applies) => applies.SkipLast(1)
        .Where(apply => apply.TextVersion.Length == 0 || !apply.Spec.Equals(applies[^1].Spec));

    private static bool WasRolledBackBySource(ClusterState state, StackApply apply) => apply.Origin is { } origin
        && state.Sources.GetValueOrDefault(origin.Source)?.Runs.Any(run =>
            run.Number == origin.Run && run.RolledBack && run.AppliedRevision == apply.Revision) == true;

    // Returns the best fate of the earlier versions with this spec, or null if the service runs it or keeps none.
    private static VersionFate? FindFate(Service service, ServiceSpec spec) => HasSameVersion(service.Spec, spec) ? null
        : service.History.Where(version => HasSameVersion(version.Spec, spec)).MaxBy(version => version.HasWorked())
            is { } best ? Versions.FateOf(best) : null;

    private static bool HasSameVersion(ServiceSpec known, ServiceSpec listed) =>
        !SpecDifference.ReplacesReplicas(known.WithoutDemands(), listed);

    private static bool IsFailing(ClusterState state, StackApply apply) => apply.Spec.Services.Any(spec =>
        state.Services.GetValueOrDefault(ServiceIds.Of(apply.Stack, spec.Name)) is { } service
        && HasSameVersion(service.Spec, spec) && Versions.FateOf(service) == VersionFate.Failed);

    // A constraint makes no version, so only the nodes tell whether it can work.
    private static bool HasNoNode(ClusterState state, Service service, ServiceSpec spec) =>
        spec.Constraints.Count > 0 && !FormerConstraints.AreMet(state, spec.Constraints)
        && (service.FormerConstraints is not null || !spec.Constraints.Equals(service.Spec.Constraints));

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
