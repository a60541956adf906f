using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Warns if a new spec would part a service from its data, and tells how to keep it.</summary>
public static class PartedData
{
    private const int WarningsMost = 5;

    public static IEnumerable<string> Warnings(ClusterState state, StackSpec stack) => stack.Services.SelectMany(spec =>
        Warnings(state, stack.Name, spec, Predecessor(state, stack, spec)).Distinct().Take(WarningsMost));

    // A new service with the image of a service that the same spec removes was probably renamed.
    private static Service? Predecessor(ClusterState state, StackSpec stack, ServiceSpec spec) =>
        state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
        ?? state.Services.Values.FirstOrDefault(s => s is { Run: null, Removing: false } && s.Stack == stack.Name
            && s.Spec.Container.Image == spec.Container.Image && stack.Services.All(other => other.Name != s.Name));

    private static IEnumerable<string> Warnings(ClusterState state, string stack, ServiceSpec spec, Service? before)
    {
        foreach (var (slot, volume, copy) in DataOf(state, before?.Id ?? ServiceIds.Of(stack, spec.Name), spec))
        {
            var now = MountedData.Of(stack, spec, slot);
            var old = before is null ? null : MountedData.Of(stack, before.Spec, slot).Find(m => m.Volume == volume);
            var next = now.Find(m => m.Target == old?.Target) ?? now.Find(m => !state.Volumes.ContainsKey(m.Volume));
            // Without an earlier spec, only a new volume shows that the service is about to begin anew.
            if (now.TrueForAll(m => m.Volume != volume) && (before is null ? next : old) is not null
                && !KeptVolumes.IsRestored(state, next?.Volume ?? ""))
                yield return Parted(spec, old ?? new(next!.Target, volume, ""), next, HostnameOf(state, copy));
        }
        foreach (var old in before is null ? [] : MountedData.Of(stack, before.Spec, 1))
            if (MountedData.Of(stack, spec, 1).Find(m => m.Target == old.Target) is { } next && next != old
                && (next.Volume == old.Volume || (old.Detail.Length > 0 && next.Detail != old.Detail)))
                yield return $"{Beginning(spec, old, "")}, because it now mounts {next.Describe()}; to keep the data, "
                    + "undo this change, or copy the files first";
    }

    private static IEnumerable<(int Slot, string Volume, VolumeCopy Copy)> DataOf(
        ClusterState state, string serviceId, ServiceSpec spec) =>
        from volume in state.Volumes.Values
        from copy in volume.Copies
        where (copy.Filled || copy.Doubtful) && copy.IsOnlyHere()
        from user in copy.Users
        where user.ServiceId == serviceId || user.ServiceId.StartsWith(serviceId + "@", StringComparison.Ordinal)
        where !user.OfSlot || spec.Mode == ServiceMode.Global || user.Slot <= Math.Max(1, spec.Replicas)
        select (user.Slot, volume.Name, copy);

    private static string Parted(ServiceSpec spec, MountedData old, MountedData? next, string node)
    {
        var beginning = Beginning(spec, old, $" on {node}");
        if (next is null)
            return $"{beginning}; to keep the data, mount it again";
        // A restore would replace a directory by its own part, or a part by the whole.
        if (DataPaths.IsPath(old.Volume) && DataPaths.Overlap(old.Volume, next.Volume))
            return $"{beginning} at the same place, because it now mounts {next.Describe()}; the files stay where "
                + "they are, and the service sees them as before if you undo this change";
        return $"{beginning}, because it now mounts {next.Describe()}; to keep the data, undo this change, or copy "
            + $"it: `orc volume snapshot {old.Volume} -o data.tar --node {node}`, then `orc volume restore "
            + $"{next.Volume} data.tar --node {node} --stop`";
    }

    private static string Beginning(ServiceSpec spec, MountedData old, string where) =>
        $"service {spec.Name} will no longer see its data in {old.Describe()}{where}";

    private static string HostnameOf(ClusterState state, VolumeCopy copy) =>
        state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode;
}
