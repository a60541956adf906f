using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Finds and words the inputs that the run of a stack lacks.</summary>
public static class RunNeeds
{
    private const int MaxNamesShown = 3;

    /// <summary>Returns the external objects of a spec that the cluster does not have.</summary>
    public static IEnumerable<StackNeed> FindExternal(ClusterState state, StackSpec spec)
    {
        var networks = spec.Networks.Where(network => network.External).Select(network => new StackNeed
        {
            Kind = StackNeedKind.Network, Name = NetworkNames.IdOf(spec.Name, network), Place = "external: true",
        });
        var secrets = spec.Secrets.Where(secret => !StoredParts.IsOwn(secret)).Select(secret => new StackNeed
        {
            Kind = secret.Kind == SecretKind.Config ? StackNeedKind.Config : StackNeedKind.Secret,
            Name = secret.ExternalName, Place = "external: true",
        });
        return networks.Concat(secrets).Where(need => !IsMet(state, spec.Name, need));
    }

    /// <summary>Returns the needs that keep the stacks of a source from their newest commit now.</summary>
    public static IEnumerable<StackNeed> FindOpen(ClusterState state, GitSource source) =>
        from stack in source.Stacks
        where stack.IsDeployable()
        let run = source.LastCommitRunOf(stack.Name)
        where run is { State: GitRunState.Failed }
        from need in FindOpen(state, run)
        select new StackNeed(need) { Stack = stack.Name };

    public static List<StackNeed> FindOpen(ClusterState state, GitRun run) =>
        run.AppliedRevision > 0 ? [] : [.. run.Findings?.Needs.Where(need => !IsMet(state, run.Stack, need)) ?? []];

    public static bool IsVariable(StackNeed need) => need.Kind is StackNeedKind.Variable or StackNeedKind.EnvFile;

    /// <summary>Returns whether a run may use an empty text for a variable. Only the first run of a stack must have
    /// all of them, because the findings of later ones show a value that would be lost.</summary>
    public static bool MayStayUnset(ClusterState state, GitRun run, string variable)
    {
        if (state.Stacks.GetValueOrDefault(run.Pull?.Parent ?? run.Stack) is not { } stack)
            return false;
        if (stack.Project?.Unset.Contains(variable) == true)
            return true;
        // Earlier releases have not recorded which variables the parent of a preview lacks.
        return run.Pull is null ? stack.Origins.Any(origin => origin.Way == ApplyWay.Source) : stack.Project is null;
    }

    public static string WordOf(StackNeedKind kind) =>
        kind == StackNeedKind.EnvFile ? "env_file" : $"{kind}".ToLowerInvariant();

    /// <summary>Returns a text such as "it lacks the variables A and B, and the permit port:80".</summary>
    public static string Describe(IEnumerable<StackNeed> needs)
    {
        var kinds = needs.GroupBy(need => need.Kind, need => need.Name).Select(Describe).ToList();
        return kinds is [var only] ? $"it lacks {only}"
            : $"it lacks {string.Join(", ", kinds.SkipLast(1))}, and {kinds[^1]}";
    }

    public static string Explain(string source, IEnumerable<StackNeed> needs) =>
        $"{Describe(needs)}; `orc git review {source}` shows what to do";

    private static string Describe(IGrouping<StackNeedKind, string> names) => names.Count() switch
    {
        1 when names.Key == StackNeedKind.Path => $"the path {names.First()}, which is not in the repository",
        1 => $"the {WordOf(names.Key)} {names.First()}",
        <= MaxNamesShown => $"the {WordOf(names.Key)}s {string.Join(", ", names.SkipLast(1))} and {names.Last()}",
        var count => $"{count} {WordOf(names.Key)}s",
    };

    // A new variable or file changes the digest of the stack, which queues its run.
    private static bool IsMet(ClusterState state, string stack, StackNeed need) => need.Kind switch
    {
        StackNeedKind.Permit => need.Name.Split(':', 2) is [var kind, .. var value]
            && Permits.Allow(state.Accounts.PolicyOf(stack).Permits, new Need("", kind, value.FirstOrDefault(""))),
        StackNeedKind.Network => state.Networks.ContainsKey(need.Name),
        StackNeedKind.Secret => HasSecret(state, SecretKind.Secret, need.Name),
        StackNeedKind.Config => HasSecret(state, SecretKind.Config, need.Name),
        _ => false,
    };

    private static bool HasSecret(ClusterState state, SecretKind kind, string name) =>
        state.Secrets.Values.Any(secret => secret.Newest && secret.Kind == kind && secret.Name == name);
}
