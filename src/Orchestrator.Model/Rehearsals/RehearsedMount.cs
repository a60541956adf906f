using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Rehearsals;

/// <summary>A volume of a rehearsal, with the data that the same slot of its parent has at that place.</summary>
/// <param name="Service">The service as the parent has it.</param>
internal sealed record RehearsedMount(ServiceSpec Service, PreviewVolume Volume, bool IsWritable, bool IsDatabase)
{
    public static IEnumerable<RehearsedMount> Of(StackSpec parent, StackSpec rehearsal) =>
        from own in rehearsal.Services
        join service in parent.Services on own.Name equals service.Name
        from slot in Enumerable.Range(1, Math.Max(1, own.Replicas))
        from mount in MountedData.Of(rehearsal.Name, own, slot)
        where !DataPaths.IsPath(mount.Volume)
        from original in MountedData.Of(parent.Name, service, slot).Where(each => each.Target == mount.Target).Take(1)
        let volume = new PreviewVolume
        {
            Name = mount.Volume, Source = original.Volume, SourceSlot = slot,
            SourceServiceId = ServiceIds.Of(parent.Name, service.Name),
        }
        select new RehearsedMount(
            service, volume, mount.IsWritable, mount.IsWritable && DatabasePaths.Contains(service, mount.Target));
}
