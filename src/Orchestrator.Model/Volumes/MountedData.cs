using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Volumes;

/// <summary>The place of the files that a slot sees at a path of its container.</summary>
/// <param name="Target">The path in the container.</param>
/// <param name="Volume">The name of the volume on the nodes, or the path of a bind mount or a bound volume.</param>
/// <param name="Detail">The subpath and the device, which select other files under the same name.</param>
internal sealed record MountedData(string Target, string Volume, string Detail, bool IsWritable = true)
{
    public static List<MountedData> Of(string stack, ServiceSpec spec, int slot) => spec.Container is null ? [] :
    [
        .. from mount in spec.Container.Mounts
           let volume = VolumeOf(stack, spec, mount, slot)
           where volume is not null
           select new MountedData(DataPaths.Normalize(mount.Target), volume, DetailOf(mount), !mount.ReadOnly),
        .. from path in VolumeNames.UnnamedTargets(spec, slot)
           select new MountedData(DataPaths.Normalize(path), VolumeNames.OfSlot(stack, spec.Name, slot, path), ""),
    ];

    public static string Describe(string volume) => $"{(DataPaths.IsPath(volume) ? "the path" : "volume")} {volume}";

    /// <summary>Returns whether x-orc-backup leaves out the mount at this path of the container.</summary>
    public static bool IsLeftOut(ServiceSpec spec, string target) =>
        spec.Container.Mounts.Any(mount => mount.NoBackup && DataPaths.Normalize(mount.Target) == target);

    public string Describe() => Describe(Volume) + Detail;

    public bool HasFilesOf(MountedData other) => Volume == other.Volume && Detail == other.Detail;

    /// <summary>Returns whether the mount shows the whole volume, a part of it, or a directory around it.</summary>
    public bool Overlaps(string volume) =>
        DataPaths.IsPath(volume) ? DataPaths.IsPath(Volume) && DataPaths.Overlap(Volume, volume) : Volume == volume;

    private static string? VolumeOf(string stack, ServiceSpec spec, MountSpec mount, int slot) =>
        SharedData.NameOf(stack, spec, mount, slot) is [_, ..] name ? name : mount.Type == MountType.Bind
            ? DataPaths.Normalize(mount.Source) : VolumeNames.OfSlot(stack, spec, mount, slot);

    private static string DetailOf(MountSpec mount) =>
        (mount.KindOf() != MountKind.BoundVolume && mount.DriverOptions.TryGetValue("device", out var device)
            ? $" from {device}" : "")
        + (mount.Subpath.Length > 0 ? $" with subpath {mount.Subpath}" : "");
}
