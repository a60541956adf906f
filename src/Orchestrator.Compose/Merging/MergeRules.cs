using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Merging;

/// <summary>The ways to merge the value of a key with the value that the same key has in an earlier compose
/// file.</summary>
internal enum MergeRule
{
    /// <summary>Merges mappings key by key, appends lists, and replaces other values.</summary>
    ByKind,

    /// <summary>
    /// Replaces the earlier value, even if the new one is empty. For these keys an empty value has a meaning, such as
    /// "use the command of the image".
    /// </summary>
    Replace,

    /// <summary>Merges values that are either a mapping or a list of KEY=VALUE.</summary>
    Pairs,

    /// <summary>Merges values that are either a mapping or a list of names.</summary>
    Named,

    /// <summary>Merges values that are either a list or a single value.</summary>
    List,

    /// <summary>Merges values that are either a list or a mapping of host names to addresses.</summary>
    Hosts,
    Logging,

    /// <summary>Merges values that are either a mapping or the path of a build context.</summary>
    Build,
}

internal static class MergeRules
{
    public static MergeRule For(IReadOnlyList<string> path) => path is ["services", _, _, ..] ? OfService([.. path.Skip(2)]) : path switch
    {
        ["networks" or "volumes" or "secrets" or "configs", _, "labels"] => MergeRule.Pairs,
        ["networks" or "volumes" or "secrets" or "configs", _, "labels", _] => MergeRule.Replace,
        _ => MergeRule.ByKind,
    };

    private static MergeRule OfService(string[] path) => path switch
    {
        ["command" or "entrypoint"] or ["healthcheck", "test"] or ["x-orc-probes", _, "exec"] or ["ulimits", _] =>
            MergeRule.Replace,
        ["build"] => MergeRule.Build,
        ["build", "args" or "labels" or "additional_contexts"] => MergeRule.Pairs,
        ["build", "args" or "labels" or "additional_contexts", _] => MergeRule.Replace,
        ["build", "extra_hosts"] => MergeRule.Hosts,
        ["environment" or "labels" or "annotations" or "sysctls"] or ["deploy", "labels"] => MergeRule.Pairs,
        ["environment" or "labels" or "annotations" or "sysctls", _] or ["deploy", "labels", _] => MergeRule.Replace,
        [SecretEnvironment.Key] => MergeRule.Pairs,
        [SecretEnvironment.Key, _] => MergeRule.Replace,
        ["depends_on" or "networks"] => MergeRule.Named,
        ["env_file" or "label_file" or "dns" or "dns_search" or "dns_opt" or "tmpfs"] => MergeRule.List,
        ["extra_hosts"] => MergeRule.Hosts,
        ["logging"] => MergeRule.Logging,
        _ => MergeRule.ByKind,
    };
}
