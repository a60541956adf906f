namespace Orchestrator.Model;

/// <summary>The refusal of a log entry that uses a feature before the cluster has its format level.</summary>
public static class LevelErrors
{
    public static string TooEarly(string feature) =>
        $"{feature} cannot be used yet, because a server of the cluster runs an earlier release; "
        + "'orc cluster info' names it";
}
