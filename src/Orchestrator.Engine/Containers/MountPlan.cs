using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Containers;

/// <summary>A mount of a container as config.json describes it. Its type is "bind" or "tmpfs".</summary>
internal sealed record PlannedMount(
    string Target, string Type, string Source, IReadOnlyList<string> Options, BindOwners Owners = BindOwners.Mapped);

/// <summary>Creates the sources of a container's mounts on this machine, such as new volumes. It also sorts the mounts,
/// so that no mount hides another one that is inside it.</summary>
internal sealed class MountPlan(VolumeStore volumes, LayerView image, string containerId, ImageUser user)
{
    /// <summary>If true, the name of an anonymous volume has 64 hexadecimal digits.</summary>
    public bool HashesNames { get; init; }

    public List<string> OwnVolumes { get; } = [];
    public List<string> Volumes { get; } = [];
    public List<string> WritableVolumes { get; } = [];

    public IReadOnlyList<PlannedMount> Make(IReadOnlyList<ContainerMount> mounts, IEnumerable<string> imageVolumes)
    {
        var targets = mounts.Select(m => Normalize(m.Target)).ToHashSet(StringComparer.Ordinal);
        var undeclared = imageVolumes.Select(Normalize).Where(v => v.Length > 1 && !targets.Contains(v)).Order(StringComparer.Ordinal);
        // Put mounts on parent directories first, because the runtime mounts in the order of this list. A later mount
        // on a parent directory would hide the mounts inside it.
        return [.. mounts.Concat(undeclared.Select(v => new VolumeMount(null, v)))
            .Select(Make).OrderBy(m => m.Target.Count(c => c == '/'))];
    }

    private PlannedMount Make(ContainerMount mount)
    {
        var target = Normalize(mount.Target);
        if (!mount.Target.StartsWith('/') || target == "/")
            throw new ContainerException($"mount target \"{mount.Target}\" cannot be used: expected an absolute path other than /");
        return mount switch
        {
            BindMount bind =>
                Bind(target, BindSource(bind), mount.ReadOnly, bind.Propagation) with { Owners = bind.Owners },
            VolumeMount { MountedAt: { } directory } volume => Part(directory, volume, target),
            VolumeMount volume => Volume(volume, target),
            TemporaryMount temporary => new PlannedMount(target, "tmpfs", "tmpfs", TmpfsOptions(temporary)),
            _ => throw new InvalidOperationException($"no such kind of mount: {mount}"),
        };
    }

    private static PlannedMount Bind(string target, string source, bool readOnly, string propagation = "") =>
        new(target, "bind", source, ["rbind", .. Access(readOnly), propagation.Length > 0 ? propagation : "rprivate"]);

    // Without "rro", a disk that is mounted inside the source would stay writable.
    private static string[] Access(bool readOnly) => readOnly ? ["ro", "rro"] : ["rw"];

    private string BindSource(BindMount bind)
    {
        if (!bind.Source.StartsWith('/'))
            throw new ContainerException($"bind mount on {bind.Target}: source \"{bind.Source}\" is not absolute");
        if (Path.Exists(bind.Source))
            return bind.Source;
        if (!bind.CreateSource)
            throw new ContainerException(
                $"bind mount on {bind.Target}: source \"{bind.Source}\" does not exist on this machine; create it "
                + "first, or use a volume");
        if (FindFileKind(bind) is { } kind)
            throw new ContainerException(
                $"bind mount on {bind.Target}: the {kind} {bind.Source} does not exist on this machine");
        volumes.NewDirectories.Create(bind.Source);
        return bind.Source;
    }

    // A directory in place of a socket or file would also keep its real owner from creating it later.
    private string? FindFileKind(BindMount bind) =>
        Path.GetExtension(bind.Source) is ".sock" or ".socket" ? "socket"
        : File.Exists(image.Find(bind.Target)) ? "file" : null;

    private PlannedMount Volume(VolumeMount mount, string target)
    {
        var name = mount.Name ?? NameOwnVolume();
        if (mount.Name is null)
            OwnVolumes.Add(name);
        Volumes.Add(name);
        if (!mount.ReadOnly)
            WritableVolumes.Add(name);
        Provide(name, mount, target);
        return Part(name, mount, target);
    }

    private PlannedMount Part(string name, VolumeMount mount, string target)
    {
        var planned = Bind(target, volumes.PathOf(name), mount.ReadOnly);
        if (mount.Subpath.Length == 0)
            return planned;
        // Only a subdirectory of the volume is mounted, which must exist already. Pass its path as an option, so that
        // the runtime resolves it again at the start. Until then, another container could replace the directory by a
        // link that leads out of the volume.
        var subdirectory = Path.GetRelativePath(planned.Source, volumes.Subdirectory(name, mount.Subpath));
        return planned with { Options = [.. planned.Options, "X-mount.subdir=" + subdirectory] };
    }

    // The name must be the same at each start.
    private string NameOwnVolume()
    {
        var name = $"{containerId}.{OwnVolumes.Count.ToString(CultureInfo.InvariantCulture)}";
        return HashesNames ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name))) : name;
    }

    private void Provide(string name, VolumeMount mount, string target)
    {
        var content = mount.IsLeftEmpty ? null : image;
        // Docker leaves a new volume to root, so a program with another user cannot write to its own data.
        if (mount is { OfCluster: true, ReadOnly: false } && user.Uid != 0)
            mount = mount with { NewOwner = (user.Uid, user.Gid) };
        if ((mount.Source ?? (mount.OfCluster ? null : volumes.Find(name)?.Source)) is { } source)
            volumes.Mount(name, source, containerId, content, target);
        else
            volumes.Ensure(name, mount, content, target);
        volumes.Use(name, containerId, mount.InPool);
    }

    private static List<string> TmpfsOptions(TemporaryMount mount)
    {
        var options = new List<string> { "nosuid", "nodev", mount.ReadOnly ? "ro" : "rw" };
        options.Add("mode=" + Convert.ToString(mount.Mode == 0 ? 0x3ff : mount.Mode, 8));
        if (mount.SizeBytes > 0)
            options.Add("size=" + mount.SizeBytes.ToString(CultureInfo.InvariantCulture));
        return [.. options, .. mount.Options.Split(',', StringSplitOptions.RemoveEmptyEntries)];
    }

    private static string Normalize(string path) => "/" + string.Join('/', path.Split('/', StringSplitOptions.RemoveEmptyEntries).Where(p => p != "."));
}
