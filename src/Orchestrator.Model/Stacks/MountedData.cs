using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>The place of the files that a slot sees at a path of its container.</summary>
/// <param name="Target">The path in the container.</param>
/// <param name="Volume">The name of the volume on the nodes, or the path of a bind mount.</param>
/// <param name="Detail">The subpath and the device, which select other files under the same name.</param>
internal sealed record MountedData(string Target, string Volume, string Detail)
{
    public static List<MountedData> Of(string stack, ServiceSpec spec, int slot) =>
    [
        .. from mount in spec.Container.Mounts
           let volume = mount.Type == MountType.Bind
               ? DataPaths.Of(stack, spec, mount, slot) ?? DataPaths.Normalize(mount.Source)
               : VolumeNames.OfSlot(stack, spec, mount, slot)
           where volume is not null
           select new MountedData(DataPaths.Normalize(mount.Target), volume, DetailOf(mount)),
        .. from path in spec.Container.UnnamedVolumes
           select new MountedData(DataPaths.Normalize(path), VolumeNames.OfSlot(stack, spec.Name, slot, path), ""),
    ];

    public string Describe() => $"{(DataPaths.IsPath(Volume) ? "the path" : "volume")} {Volume}{Detail}";

    private static string DetailOf(MountSpec mount) =>
        (mount.DriverOptions.TryGetValue("device", out var device) ? $" from {device}" : "")
        + (mount.Subpath.Length > 0 ? $" with subpath {mount.Subpath}" : "");
}
