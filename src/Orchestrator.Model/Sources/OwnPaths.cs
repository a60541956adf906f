using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using static Orchestrator.Model.Policies.CheckoutPaths;

namespace Orchestrator.Model.Sources;

/// <summary>Gives a stack the permits for writable mounts in its repository, if the cluster's owner has added the
/// source.</summary>
public static class OwnPaths
{
    /// <summary>Returns the permits that the spec of this caller gets when it is applied.</summary>
    public static IReadOnlyList<string> Find(ClusterState state, Login? caller, StackSpec spec) =>
        caller?.Run is { } run && state.Sources.GetValueOrDefault(run.Source) is { } source
        && SourceOwner.Of(state, source, caller.CreatedMs).Rights.OwnsCluster
            ? Find(source, state.Stacks.GetValueOrDefault, state.Accounts, spec, state.FormatLevel) : [];

    /// <summary>Returns those permits for a source that has the rights of the cluster's owner.</summary>
    internal static IReadOnlyList<string> Find(
        GitSource source, Func<string, Stack?> stacks, AccountRecords accounts, StackSpec spec, int level)
    {
        var (roots, policy) = (RootsOf(source, stacks, spec.Name), accounts.PolicyOf(spec.Name));
        if (level < FormatLevel.Fifth || PreviewNames.IsPreview(spec.Name))
            return FindWritable(policy, policy, spec, roots);
        var siblings = source.Stacks.Where(stack => stack.Owned && stack.Name != spec.Name).ToList();
        roots.AddRange([SharedPaths.RootOf(source), .. siblings.Select(stack => SourceLayout.RootOf(stack.Name))]);
        var ofOthers = accounts.Policies.Values.SelectMany(other => other.Permits)
            .Where(permit => permit.Contains($"path:{DataPaths.GitRoot}/", StringComparison.Ordinal));
        var all = new StackPolicy(policy) { Permits = { ofOthers } };
        var shared = siblings.SelectMany(stack => ValuesOf(accounts.PolicyOf(stack.Name), "path:")).ToHashSet();
        var read = NeedsOf(spec, "read-path").Where(need =>
            shared.Contains(need.Value) && IsInCheckout(roots, need.Value) && !Permits.Allow(policy.Permits, need));
        var handedOver = HandedOver(stacks, accounts, spec.Name).ToList();
        return
        [
            .. FindWritable(policy, all, spec, roots).Concat(read.Select(need => need.Permit))
                .Where(permit => !handedOver.Exists(path => DataPaths.Overlap(path, permit.Split(':', 2)[1]))),
        ];
    }

    // A renamed stack keeps its data below its former name, where a later stack of that name must not reach it.
    private static IEnumerable<string> HandedOver(Func<string, Stack?> stacks, AccountRecords accounts, string name) =>
        from policy in accounts.Policies.Values
        where policy.Stack != name && stacks(policy.Stack)?.FormerNames.Contains(name) == true
        from path in ValuesOf(policy, "path:")
        where DataPaths.IsWithin(path, SourceLayout.RootOf(name))
        select path;

    /// <summary>Returns the directories that count as the stack's checkout. A renamed stack keeps its data below its
    /// former name, and an adopted one where it has been.</summary>
    private static List<string> RootsOf(GitSource source, Func<string, Stack?> stacks, string name) =>
    [
        SourceLayout.RootOf(name),
        .. (stacks(name)?.FormerNames ?? []).Where(former => stacks(former) is null).Select(SourceLayout.RootOf),
        .. source.Settings.Adopted.Contains(name) && source.FindStack(name)?.Deployed is null
            ? stacks(name)?.Spec.Services.SelectMany(service => DataPaths.Written(name, service, 1)) ?? [] : [],
    ];
}
