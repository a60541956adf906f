using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Says that a slot needs files which only one node has.</summary>
internal sealed record DataUse(Service Service, int Slot, Volume Volume, VolumeCopy Copy)
{
    /// <summary>True if the slot mounts the volume by NFS, and so need not follow it.</summary>
    public bool IsShared { get; private init; }

    /// <summary>A volume with a standby has its own way to another node, and the files of a global service belong to
    /// their node. So neither is listed.</summary>
    public static IEnumerable<DataUse> Of(ClusterState state, Service service) => service.Spec.HasSharedVolume()
        ? FindLocal(state, service).Concat(FindShared(state, service)) : FindLocal(state, service);

    private static IEnumerable<DataUse> FindShared(ClusterState state, Service service) =>
        from name in service is { Removing: false, Run: null } ? SharedVolumes.NamesOf(service.Stack, service.Spec) : []
        let copy = SharedVolumes.FindPrimary(state.Volumes.GetValueOrDefault(name))
        where copy is { Filled: true, Standby: null, CopiedTo: "" }
        select new DataUse(service, 1, state.Volumes[name], copy) { IsShared = true };

    private static IEnumerable<DataUse> FindLocal(ClusterState state, Service service) =>
        service is not { Removing: false, Run: null, Spec: { Mode: not ServiceMode.Global, Container: { } container } }
        || container.Mounts.Count + container.UnnamedVolumes.Count == 0 || service.Spec.HasStandby() ? []
        : from slot in Enumerable.Range(1, Math.Max(1, service.Spec.Replicas))
          from name in VolumeNames.Local(service.Stack, service.Spec, slot)
          let volume = state.Volumes.GetValueOrDefault(name)
          let copy = volume is null ? null : volume.Of(service.Id, slot) ?? FindOnlyCopy(state, service, volume)
          where copy is { Filled: true, LeftBehind: false, Standby: null, CopiedTo: "" } && copy.IsOnlyHere()
          select new DataUse(service, slot, volume, copy);

    /// <summary>Returns whether two uses on one node must stay together.</summary>
    public bool IsConnectedTo(DataUse other) => Volume.Name == other.Volume.Name || (!IsShared && !other.IsShared
        && ((Service.Id, Slot) == (other.Service.Id, other.Slot) || Needs(other) || other.Needs(this)));

    /// <summary>Returns whether the slot cannot stay on the node of its files.</summary>
    public bool MustLeave(ClusterState state, Node node) => node.MovesVolumes
        || (!IsShared && state.Stacks.GetValueOrDefault(Service.Stack)?.KeepsDataInPlace != true
            && (IsExcluded(state, node) || HasOutgrown(state, node)));

    private bool IsExcluded(ClusterState state, Node node) => !NodeRules.Allows(Service, node, state.Cluster)
        && state.Nodes.Values.Any(other => NodeRules.Allows(Service, other, state.Cluster));

    private bool Needs(DataUse other) =>
        (Service.Stack == other.Service.Stack && Service.Spec.Affinity.Contains(other.Service.Name))
        || DataPaths.Used(Service.Stack, Service.Spec, Slot).Any(path => DataPaths.Overlap(path, other.Volume.Name));

    // A new slot or a renamed service has no record yet. Services that constraints keep apart mean a directory each.
    private static VolumeCopy? FindOnlyCopy(ClusterState state, Service service, Volume volume) =>
        volume.Copies.Where(copy => !copy.LeftBehind && !volume.IsStale(copy)).ToList() is [var only]
        && (!only.IsOf(service.Id) || CommonVolumes.Joins(service.Spec, volume.Name))
        && (!DataPaths.IsPath(volume.Name)
            || (state.Nodes.TryGetValue(only.NodeId, out var node) && NodeRules.Allows(service, node, state.Cluster)))
            ? only : null;

    // The other replicas count as they will be after their own updates, so a passing lack of room moves no data.
    private bool HasOutgrown(ClusterState state, Node node)
    {
        var own = state.ReplicasOf(Service.Id).Slot(Slot).All;
        if (Service is not { Stopped: false, Spec.Reservations: { } asked } || !Copy.IsOf(Service.Id, Slot)
            || !own.Any(replica => replica.IsLive()))
            return false;
        var had = own.LastOrDefault(replica => replica.IsPlaced())?.Spec.Reservations;
        var others = state.ReplicasOn(node.Id).All.Values.Where(other => Stays(state, other)
            && (other.ServiceId, other.Slot) != (Service.Id, Slot)
            && !Preemption.IsBelow(state, other, Service.Id, Service.Spec));
        long Taken(Replica other, Func<Resources?, long> part) => other.ServiceId == Service.Id ? part(asked)
            : Math.Min(part(other.Spec.Reservations), part(state.Services[other.ServiceId].Spec.Reservations));
        bool Lacks(Func<Resources?, long> part, long total) =>
            part(asked) > part(had) && part(asked) + others.Sum(other => Taken(other, part)) > total;
        return Lacks(each => each?.MemoryBytes ?? 0, node.Description.MemoryBytes)
            || Lacks(each => each?.NanoCpus ?? 0, node.Description.NanoCpus)
            || asked.Generic.Keys.Any(name => Lacks(
                each => each?.Generic.GetValueOrDefault(name) ?? 0,
                node.Description.GenericResources.GetValueOrDefault(name)));
    }

    private static bool Stays(ClusterState state, Replica replica) =>
        replica.IsLive() && replica.Desired == DesiredState.DesiredRunning
        && state.Services.GetValueOrDefault(replica.ServiceId) is { Removing: false, Stopped: false } service
        && (service.Spec.Mode == ServiceMode.Global || replica.Slot <= service.Spec.Replicas);
}
