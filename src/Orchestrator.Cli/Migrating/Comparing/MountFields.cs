using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Validation;
using Orchestrator.Model.Volumes;
using Orchestrator.Units;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>Describes the mounts of a container and of its service. Data counts under the place of its copy.</summary>
internal sealed class MountFields(MovingStack stack, ServiceSpec service, DockerContainer container)
{
    private readonly List<DataMount> _data = [.. DataMount.Of(container)];

    public void AddPlanned(FieldSet fields)
    {
        foreach (var mount in service.Container.Mounts)
            fields.AddSet(NameOf(mount.Target), mount.Type == MountType.Tmpfs
                ? DescribeTmpfs(mount.TmpfsSizeBytes, mount.TmpfsMode, mount.ReadOnly, mount.TmpfsOptions)
                : Describe(PlaceOf(mount), mount.Subpath, mount.ReadOnly, mount.Propagation));
    }

    public void AddRunning(FieldSet fields)
    {
        // Compose mounts the files of secrets and configs, and their content is what counts.
        var files = service.Container.Secrets.Select(file => file.Target);
        foreach (var mount in container.Json["Mounts"].Items.ExceptBy(files, mount => mount["Destination"].Text))
        {
            var target = mount["Destination"].Text;
            var (name, asked) = (NameOf(target), container.AskedMount(target));
            fields.AddSet(name, DescribeRunning(mount, asked));
            fields.AddOthers($"{name}: ", asked["BindOptions"], "Propagation", "CreateMountpoint");
            fields.AddOthers($"{name}: ", asked["TmpfsOptions"], "SizeBytes", "Mode");
            fields.AddOthers($"{name}: ", asked["VolumeOptions"], "Subpath", "NoCopy", "Labels", "DriverConfig");
        }
        foreach (var (target, options) in container.Host["Tmpfs"].Map)
            fields.AddSet(NameOf(target), DescribeTmpfs(0, 0, isReadOnly: false, options.Split(',')));
    }

    private static string NameOf(string target) => $"the mount {DataPaths.Normalize(target)}";

    private IEnumerable<string> DescribeRunning(RequestJson mount, RequestJson asked)
    {
        var (isReadOnly, tmpfs) = (!mount["RW"].IsTrue, asked["TmpfsOptions"]);
        if (mount["Type"].Text == "tmpfs")
            return DescribeTmpfs(tmpfs["SizeBytes"].Number, tmpfs["Mode"].Number, isReadOnly, []);
        var (subpath, propagation) = (asked["VolumeOptions"]["Subpath"].Text, mount["Propagation"].Text);
        if (_data.Find(each => each.Target == mount["Destination"].Text) is not { } data)
            return Describe(
                container.Machine.FindVolume(mount["Name"].Text) is { } volume ? Join(volume["Options"].Map)
                    : DataPaths.Normalize(mount["Source"].Text), subpath, isReadOnly, propagation);
        var place = PlaceOf(data);
        if (!DataPaths.IsPath(place))
            subpath = data.IsPath ? HostFiles.FileName : data.Subpath;
        return Describe(place, subpath, isReadOnly, data.Propagation);
    }

    // Several machines may have the source, and a single copy may stand for all of them.
    private string PlaceOf(DataMount data)
    {
        var places = stack.Plan.Data.Where(each => each.Source == data.Source)
            .Select(each => each.FileHash is null ? each.Target : LinuxPaths.Resolve(each.Target, stack.Directory))
            .ToList();
        var mounted = service.Container.Mounts.Where(mount => NameOf(mount.Target) == NameOf(data.Target));
        return places.Intersect(mounted.Select(PlaceOf)).Concat(places).FirstOrDefault(data.Source);
    }

    private string PlaceOf(MountSpec mount) => mount.DriverOptions.Count > 0 ? Join(mount.DriverOptions)
        : VolumeNames.Of(stack.Name, mount) ?? DataPaths.Normalize(mount.Source);

    private static string Join(IEnumerable<KeyValuePair<string, string>> options) =>
        string.Join(',', options.Select(option => $"{option.Key}={option.Value}").Order(StringComparer.Ordinal));

    private static string[] Describe(string place, string subpath, bool isReadOnly, string propagation) =>
        [$"{place}:{subpath}", isReadOnly ? "ro" : "rw", propagation is "" or "private" ? "rprivate" : propagation];

    private static IEnumerable<string> DescribeTmpfs(long size, long mode, bool isReadOnly, IEnumerable<string> more) =>
        more.Concat(["tmpfs", $"size={size}", $"mode={Convert.ToString(mode, 8)}", isReadOnly ? "ro" : "rw"])
            .Select(option => option.Split('=') switch
            {
                ["size", var text] when ByteSize.TryParse(text, out var bytes) => $"size={bytes}",
                ["mode", var digits] => $"mode={digits.TrimStart('0')}",
                _ => option,
            })
            .Where(option => option is not ("" or "rw" or "size=0" or "mode=") && !TmpfsOptions.IsDefault(option));
}
