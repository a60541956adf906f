using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Warns about new mounts of a directory that other services write on one node, if the service may run on
/// another one.</summary>
internal static class DistantPaths
{
    public static IEnumerable<string> Warnings(ClusterState state, StackSpec stack) =>
        from spec in stack.Services.Where(spec => spec.Mode != ServiceMode.Global)
        from path in FindNewPaths(state, stack.Name, spec)
        from volume in state.Volumes.Values.Where(each => DataPaths.IsWithin(path, each.Name)).Take(1)
        let holder = FindHolder(state, volume)
        where holder is not null && MayMiss(state, stack, spec, volume, holder)
        select $"service {spec.Name} may not get the files that other services write in {path}, because only "
            + $"{holder.Hostname} has them; add the constraint `node.hostname == {holder.Hostname}`, and take its "
            + "other data there with `orc volume move`";

    private static IEnumerable<string> FindNewPaths(ClusterState state, string stack, ServiceSpec spec)
    {
        var present = state.Services.GetValueOrDefault(ServiceIds.Of(stack, spec.Name))?.Spec.Container.Mounts ?? [];
        return spec.Container.Mounts.Where(mount => mount.Files is null).Select(DataPaths.Of)
            .Except(present.Select(DataPaths.Of)).OfType<string>();
    }

    private static Node? FindHolder(ClusterState state, Volume volume) =>
        volume.Copies.Where(copy => !copy.LeftBehind).ToList() is [{ Filled: true } only] && only.IsOnlyHere()
        && only.Users.Any(user => state.Services.ContainsKey(user.ServiceId))
            ? state.Nodes.GetValueOrDefault(only.NodeId) : null;

    // Services that constraints keep apart mean a directory each.
    private static bool MayMiss(ClusterState state, StackSpec stack, ServiceSpec spec, Volume volume, Node holder)
    {
        var service = new Service { Spec = spec };
        var allowed = state.Nodes.Values.Where(node => NodeRules.Allows(service, node, state.Cluster)).ToList();
        if (allowed.Count == 1 || !allowed.Contains(holder))
            return false;
        var own = VolumeNames.Tying(stack.Name, spec, 1)
            .SelectMany(name => state.Volumes.GetValueOrDefault(name)?.Copies ?? [])
            .Where(copy => !copy.LeftBehind && copy.IsOnlyHere()).ToList();
        if (own.Count > 0)
            return own.TrueForAll(copy => copy.NodeId != holder.Id);
        return !DataPaths.Joined(stack, spec, 1).Concat(JoinedPaths.Of(state, stack.Name, spec, 1))
            .Contains(volume.Name);
    }
}
