using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Tells a dry run what outlives the removal of a stack.</summary>
public static class StackRemoval
{
    public static void AddKept(ClusterState state, string stack, DryRunResult result)
    {
        if (PreviewNames.IsPreview(stack))
            return;
        foreach (var volume in state.Volumes.Values.Where(volume => volume.Stack == stack))
            result.Add("keep", "volume", volume.Name);
        foreach (var secret in LastingSecrets.Of(state.Secrets.Values, stack)
            .OrderBy(secret => secret.Name, StringComparer.Ordinal))
            result.Add("keep", "secret", $"{stack}/{secret.Name}", "whose value returns with the stack");
    }
}
