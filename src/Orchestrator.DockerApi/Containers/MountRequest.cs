using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Reads the mounts of a new container, which Docker accepts in four fields.</summary>
internal static class MountRequest
{
    public static string[] Propagations { get; } = ["private", "rprivate", "shared", "rshared", "slave", "rslave"];

    public static string[] Modes { get; } =
        ["ro", "rw", "nocopy", "z", "Z", "cached", "delegated", "consistent", .. Propagations];

    public static IEnumerable<MountSpec> Read(RequestJson body)
    {
        var host = body["HostConfig"];
        List<MountSpec> all =
        [
            .. host["Binds"].Items.Select(ReadBind), .. host["Mounts"].Items.Select(ReadMount),
            .. host["Tmpfs"].Map.Select(tmpfs => ReadTmpfs(tmpfs.Key, tmpfs.Value)),
        ];
        all.AddRange(
            [.. body["Volumes"].Entries.ExceptBy(all.Select(m => m.Target.TrimEnd('/')), v => v.Name.TrimEnd('/'))
            .Select(volume => new MountSpec { Target = volume.Name })]);
        return all.Find(mount => mount.Target.TrimEnd('/') is not ['/', ..]) is not { } bad ? all
            : throw DockerException.Invalid($"invalid mount path \"{bad.Target}\": it must be absolute, and not /");
    }

    /// <summary>Lists the named volumes that have to be created with labels or options.</summary>
    public static IReadOnlyList<CreateVolumeRequest> ReadVolumes(RequestJson body) =>
    [
        .. from mount in body["HostConfig"]["Mounts"].Items
           let options = mount["VolumeOptions"]
           where options.Exists && mount["Type"].Text == "volume" && mount["Source"].Text.Length > 0
           select new CreateVolumeRequest
           {
               Name = mount["Source"].Text, Labels = { options["Labels"].Map },
               Options = { options["DriverConfig"]["Options"].Map },
           },
    ];

    private static MountSpec ReadBind(RequestJson bind)
    {
        var (source, target, options) = bind.Text.Split(':') switch
        {
            [var only] => ("", only, []),
            [var from, var to] => (from, to, []),
            [var from, var to, var flags] => (from, to, flags.Split(',', StringSplitOptions.RemoveEmptyEntries)),
            _ => throw bind.Refuse("SOURCE:TARGET[:OPTIONS]"),
        };
        return new()
        {
            Type = source.StartsWith('/') ? MountType.Bind : MountType.Volume, Source = source, Target = target,
            ReadOnly = options.Contains("ro"), NoCopy = options.Contains("nocopy"), CreateHostPath = true,
            Propagation = options.Intersect(Propagations).FirstOrDefault(""),
        };
    }

    private static MountSpec ReadMount(RequestJson mount)
    {
        var (type, source) = (mount["Type"].Text, mount["Source"].Text);
        mount.Ignore("Consistency");
        mount["VolumeOptions"]["DriverConfig"]["Name"].OneOf("local");
        return new()
        {
            Type = type == "bind" ? MountType.Bind : type == "tmpfs" ? MountType.Tmpfs : MountType.Volume,
            Source = source, Target = mount["Target"].Text, ReadOnly = mount["ReadOnly"].IsTrue,
            NoCopy = mount["VolumeOptions"]["NoCopy"].IsTrue, Subpath = mount["VolumeOptions"]["Subpath"].Text,
            Propagation = mount["BindOptions"]["Propagation"].Text,
            CreateHostPath = mount["BindOptions"]["CreateMountpoint"].IsTrue,
            TmpfsSizeBytes = mount["TmpfsOptions"]["SizeBytes"].Number,
            TmpfsMode = mount["TmpfsOptions"]["Mode"].SmallNumber, TmpfsOptions = { type == "tmpfs" ? ["noexec"] : [] },
        };
    }

    private static MountSpec ReadTmpfs(string target, string options) => new()
    {
        Type = MountType.Tmpfs, Target = target, ReadOnly = options.Split(',').Contains("ro"),
        TmpfsOptions = { $"noexec,{options}".Split(',').Except(["", "ro", "rw"]) },
    };
}
