namespace Orchestrator.Model;

/// <summary>The errors for features that a cluster cannot use before all of its servers are upgraded.</summary>
public static class LevelErrors
{
    /// <summary>
    /// The error if the cluster's registry is used while a server may still run the first release, which does not know
    /// the registry.
    /// </summary>
    public const string RegistryError = "the cluster's registry cannot be used yet, because a server of the cluster "
        + "runs an earlier release; 'orc cluster info' names it";

    /// <summary>
    /// The error for changes of join tokens and certificates while a server may still run the first release. That
    /// server would go on accepting revoked ones.
    /// </summary>
    public const string AccessError = "join tokens, contexts and certificates cannot be changed yet, because a server "
        + "of the cluster runs an earlier release; upgrade all servers first ('orc cluster info' names the old ones)";

    public static string TooEarly(string feature) =>
        $"{feature} cannot be used yet, because a server of the cluster runs an earlier release; "
        + "'orc cluster info' names it";
}
