using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds the paths that other services write, and beside which a replica must therefore run.</summary>
internal static class JoinedPaths
{
    public static IReadOnlyList<string> Of(ClusterState state, string stack, ServiceSpec spec, int slot)
    {
        var ofStack = DataPaths.Joined(state.Stacks.GetValueOrDefault(stack)?.Spec, spec, slot);
        if (spec.Mode == ServiceMode.Global || spec.Container?.Mounts.Any(IsOfRepository) != true)
            return ofStack;
        var ofOthers = spec.Container.Mounts.Where(IsOfRepository).Select(DataPaths.Of).OfType<string>()
            .SelectMany(WithParents).Where(path => IsWrittenByOther(state, stack, path));
        return [.. ofStack.Union(ofOthers.Except(DataPaths.Written(stack, spec, slot)))];
    }

    private static bool IsOfRepository(MountSpec mount) => DataPaths.IsWithin(mount.Source, DataPaths.GitRoot)
        && mount.Files?.Delivery is null or Delivery.WritableDirectory;

    private static bool IsWrittenByOther(ClusterState state, string stack, string path) =>
        (state.Volumes.GetValueOrDefault(path)?.Copies ?? []).SelectMany(copy => copy.Users)
            .Any(user => state.Services.GetValueOrDefault(user.ServiceId) is { } writer && writer.Stack != stack);

    private static IEnumerable<string> WithParents(string path)
    {
        for (; path.Length > DataPaths.GitRoot.Length; path = path[..path.LastIndexOf('/')])
            yield return path;
    }
}
