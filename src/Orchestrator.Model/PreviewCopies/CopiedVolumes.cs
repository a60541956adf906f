using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Finds the volumes of the parent from which those of a new preview get their files.</summary>
internal sealed class CopiedVolumes(ClusterState state, StackSpec parent, StackSpec preview)
{
    private readonly List<PreviewVolume> _found = [];
    private readonly List<string> _warnings = [];

    /// <returns>The warnings name each volume that begins empty, although the parent may have data there.</returns>
    public (IReadOnlyList<PreviewVolume> Volumes, IReadOnlyList<string> Warnings) Find()
    {
        foreach (var service in preview.Services)
        {
            foreach (var mount in service.Container.Mounts.Where(mount => mount.Type == MountType.Volume))
                Add(service, mount);
            foreach (var path in UnnamedIn(service.Name))
                _warnings.Add($"service {service.Name}: {path} begins empty, because only named volumes are copied");
        }
        _warnings.AddRange(DescribeUnmatched());
        return ([.. _found.DistinctBy(volume => volume.Name)], [.. _warnings.Distinct()]);
    }

    // A commit may have renamed the volume, or the service or the mount point by which a path is known.
    private IEnumerable<string> DescribeUnmatched()
    {
        var mounts = (from service in preview.Services
                      from mount in service.Container.Mounts
                      where mount is { Type: MountType.Volume, Source.Length: > 0 }
                      select (mount.Source, Original: FindOriginal(service, mount).Mount?.Source)).ToList();
        var hasOtherData = parent.Services.SelectMany(SoleUse.Mounts)
            .Any(own => own.Source.Length > 0 && mounts.TrueForAll(mount => mount.Original != own.Source));
        return from same in mounts.GroupBy(mount => mount.Source)
               where hasOtherData && same.All(mount => mount.Original is null)
               select $"volume {same.Key} begins empty, because stack {parent.Name} has no such volume or mount";
    }

    private void Add(ServiceSpec service, MountSpec mount)
    {
        if (mount.Source.Length == 0 || mount.Ephemeral
            || FindOriginal(service, mount) is not ({ } owner, { } original))
            return;
        var slots = Enumerable.Range(1, Math.Max(1, service.Replicas))
            .Select(slot => (Slot: slot, Name: VolumeNames.OfSlot(preview.Name, service, mount, slot)))
            .DistinctBy(each => each.Name).ToList();
        if (slots.Count < service.Replicas)
            _warnings.Add($"service {service.Name}: volume {mount.Source} is copied once, so replicas on other nodes "
                + "begin with an empty one");
        foreach (var (slot, name) in slots)
        {
            var source = original.Type == MountType.Bind ? DataPaths.Of(parent.Name, owner, original, slot)
                : VolumeNames.OfSlot(parent.Name, owner, original, slot);
            if (FindObstacle(service, name, state.Volumes.GetValueOrDefault(source ?? "")) is { } obstacle)
                _warnings.Add($"volume {name ?? mount.Source} begins empty, because {obstacle}");
            else
                _found.Add(new PreviewVolume
                {
                    Name = name, Source = source, SourceServiceId = ServiceIds.Of(parent.Name, owner.Name),
                    SourceSlot = slot,
                });
        }
    }

    private string? FindObstacle(ServiceSpec service, string? name, Volume? source)
    {
        if (name is null || service.Mode == ServiceMode.Global)
            return "each node has its own";
        if (source?.Copies.Any(CopyPlan.HasData) != true)
            return $"stack {parent.Name} has no files of it on a node's disk";
        return source.Stack.Length > 0 && source.Stack != parent.Name ? "it belongs to another stack" : null;
    }

    // A volume is known by its name, so a renamed one is empty, as it would be in the parent. A path has no name.
    private (ServiceSpec? Service, MountSpec? Mount) FindOriginal(ServiceSpec service, MountSpec mount)
    {
        var external = parent.Volumes.FirstOrDefault(volume => volume.Name == mount.Source)?.ExternalName;
        bool IsSameVolume(MountSpec other) =>
            other.Type == MountType.Volume && other.Source == (other.External ? external : mount.Source);
        bool IsSamePath(ServiceSpec owner, MountSpec other) =>
            other.Type == MountType.Bind && owner.Name == service.Name && other.Target == mount.Target;
        return (from owner in parent.Services
                from other in owner.Container.Mounts
                where IsSameVolume(other) || IsSamePath(owner, other)
                orderby owner.Name != service.Name
                select (owner, other)).FirstOrDefault();
    }

    private IEnumerable<string> UnnamedIn(string service) =>
        parent.Services.Where(own => own.Name == service).SelectMany(own => own.Container.UnnamedVolumes)
            .Where(path => state.Volumes.ContainsKey(VolumeNames.OfSlot(parent.Name, service, 1, path)));
}
