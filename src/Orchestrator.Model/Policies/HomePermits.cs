using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Gives a stack that is applied as text the permits for writable mounts in its own directory. The permits
/// stay, and so remember where a container may have left a link.</summary>
public static class HomePermits
{
    public static string DirectoryOf(string stack) => $"{DataPaths.TextRoot}/{stack}";

    public static IReadOnlyList<string> Find(ClusterState state, StackSpec spec)
    {
        if (PreviewNames.IsPreview(spec.Name))
            return [];
        // The cluster's owner needs no permit, so only the mounts and the records of volumes show its paths.
        var ofOthers = state.Services.Values.Where(service => service.Stack != spec.Name)
            .SelectMany(service => service.Spec.Container.Mounts).Select(DataPaths.Of).OfType<string>()
            .Where(DataPaths.IsChosenByCluster).ToList();
        var written = state.Volumes.Keys.Where(DataPaths.IsPath).Where(DataPaths.IsChosenByCluster).ToList();
        return
        [
            .. from permit in Find(state.Accounts, spec)
               let path = permit.Split(':', 2)[1]
               where !ofOthers.Exists(other => DataPaths.Overlap(other, path))
               where !written.Exists(other => other != path && DataPaths.Overlap(other, path))
               select permit,
        ];
    }

    /// <summary>Checks the permits again, because two applies at once could get a directory and a path in it.</summary>
    internal static Refusal? Give(Draft draft, Operation operation)
    {
        if (draft.Level < FormatLevel.Fifth || operation.PutStack is not { HomePermits.Count: > 0 } put)
            return null;
        var stack = put.Spec.Name;
        if (put.HomePermits.Except(Find(draft.Accounts, put.Spec)).Any())
            return Refuse.Conflict($"the permits of stack {stack} have changed meanwhile; apply again");
        return PolicyChanges.Update(draft, new UpdatePolicyRequest { Stack = stack, Allow = { put.HomePermits } });
    }

    private static IEnumerable<string> Find(AccountRecords accounts, StackSpec spec)
    {
        var policy = accounts.PolicyOf(spec.Name);
        return CheckoutPaths.FindWritable(policy, policy, spec, [DirectoryOf(spec.Name)])
            .Where(permit => Permits.FindError(permit) is null).Take(Permits.Most - policy.Permits.Count);
    }
}
