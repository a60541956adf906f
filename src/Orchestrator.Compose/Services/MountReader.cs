using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Validation;
using Orchestrator.Units;

namespace Orchestrator.Compose.Services;

internal static class MountReader
{
    private const string Short = "[SOURCE:]TARGET[:ro|:rw], where SOURCE is a volume or a path that begins with / or ., and TARGET is absolute";

    private const string SharedUse = "it is for a named volume, or for the path of a bind mount";

    private static readonly string[] s_propagations = ["rprivate", "private", "rshared", "shared", "rslave", "slave"];

    private static readonly Keys<MountSpec> s_keys = new("a volume of a service", new Dictionary<string, string>
    {
        ["image"] = "run a job with that image that copies the files into a volume",
    })
    {
        { "type", (f, m) => m.Type = ReadType(f) },
        { "source", (f, m) => m.Source = f.Text("a volume or a path") ?? "" },
        { "target", (f, m) => m.Target = f.Text("an absolute path") ?? "" },
        { "read_only", (f, m) => m.ReadOnly = f.Flag() ?? false },
        { "x-orc-backup", (f, m) => m.NoBackup = f.Flag() == false },
        { "x-orc-shared", (f, m) => m.Shared = f.Flag() ?? false },
        { "x-orc-send", (f, _) => f.Flag() },
        { "consistency", (f, _) => f.Remark("has no effect: the container sees the node's own files") },
        { "bind", (f, m) => s_bindKeys!.Read(f, m) },
        { "volume", (f, m) => s_volumeKeys!.Read(f, m) },
        { "tmpfs", (f, m) => s_tmpfsKeys!.Read(f, m) },
    };

    private static readonly Keys<MountSpec> s_bindKeys = new("bind")
    {
        { "recursive", ReadRecursive },
        { "propagation", (f, m) => m.Propagation = Propagation(f.OneOf(s_propagations)) },
        { "selinux", (f, _) => f.Remark("has no effect: SELinux is not used") },
        { "create_host_path", (f, m) => m.CreateHostPath = f.Flag() ?? false },
    };

    private static readonly Keys<MountSpec> s_volumeKeys = new("volume", new Dictionary<string, string>
    {
        ["labels"] = "write labels under the volume at the top level",
    })
    {
        { "subpath", (f, m) => m.Subpath = ReadSubpath(f) },
        { "nocopy", (f, m) => m.NoCopy = f.Flag() ?? false },
    };

    private static readonly Keys<MountSpec> s_tmpfsKeys = new("tmpfs")
    {
        { "size", (f, m) => m.TmpfsSizeBytes = ValueReaders.Bytes(f) ?? 0 },
        { "mode", (f, m) => m.TmpfsMode = FileModeReader.Read(f, "an octal mode such as \"1777\"") ?? 0 },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var item in field.Items("a list of volumes"))
        {
            var before = item.Report.ErrorCount;
            var mount = item.IsMapping ? ReadLong(item) : ReadShort(item);
            if (item.Report.ErrorCount == before)
                Add(item, mount, service);
        }
    }

    public static void ReadTmpfs(Field field, ServiceDraft service)
    {
        foreach (var item in field.IsList ? field.Items() : [field])
        {
            if (item.Text("PATH or PATH:OPTIONS") is not { } text)
                continue;
            var colon = text.IndexOf(':', StringComparison.Ordinal);
            var mount = new MountSpec { Type = MountType.Tmpfs, Target = colon < 0 ? text : text[..colon] };
            if (colon >= 0)
                ReadTmpfsOptions(item, text[(colon + 1)..], mount);
            Add(item, mount, service);
        }
    }

    private static MountSpec ReadLong(Field item)
    {
        // By default, a missing source directory is created, as Docker Compose does.
        var mount = new MountSpec { CreateHostPath = true };
        s_keys.Read(item, mount);
        if (item.Entries().All(e => e.Key != "type"))
            item.Refuse("has no `type`; add `type: volume`, `type: bind` or `type: tmpfs`");
        var type = mount.Type.ToString().ToLowerInvariant();
        foreach (var other in item.Entries().Where(e => e.Key is "bind" or "volume" or "tmpfs" && e.Key != type))
            other.RefuseKey($"cannot be used with `type: {type}`; leave it out, or change the type");
        if (mount.Type == MountType.Bind && mount.Source.Length == 0)
            item.Refuse("a bind mount needs a source; add `source:` with a path of the node");
        if (mount is { Shared: true, Type: not MountType.Bind } and not { Type: MountType.Volume, Source.Length: > 0 })
            item.Refuse($"x-orc-shared cannot be used with `type: {type}`; {SharedUse}");
        if (mount is { NoBackup: true, Type: MountType.Volume, Source.Length: > 0 })
            item.Refuse($"x-orc-backup belongs to the volume; move it to `volumes: {mount.Source}:` at the top level");
        if (mount.Type == MountType.Tmpfs && mount.Source.Length > 0)
            item.Refuse("a tmpfs cannot have a source; leave `source` out");
        mount.CreateHostPath &= mount.Type == MountType.Bind;
        return mount;
    }

    private static MountSpec ReadShort(Field item)
    {
        if (item.Text(Short) is not { } text)
            return new MountSpec();
        var parts = PathRules.SplitMount(text);
        var mount = parts.Length == 1 ? new MountSpec { Target = text } : new MountSpec { Source = parts[0], Target = parts[1] };
        if (parts.Length > 3 || mount.Target.Length == 0 || (parts.Length > 1 && mount.Source.Length == 0))
            item.Expected(Short);
        if (PathRules.IsPath(mount.Source))
            mount.Type = MountType.Bind;
        if (mount.Type == MountType.Bind && item.Node.At.Origin!.Paths.RefusalOf(mount.Source) is { } refusal)
            item.Refuse(refusal);
        mount.CreateHostPath = mount.Type == MountType.Bind;
        foreach (var option in parts.Length == 3 ? parts[2].Split(',') : [])
            ReadOption(item, option, mount);
        return mount;
    }

    private static void ReadOption(Field item, string option, MountSpec mount)
    {
        if (option is "ro" or "rw")
            mount.ReadOnly = option == "ro";
        else if (option == "nocopy" && mount.Type == MountType.Volume)
            mount.NoCopy = true;
        else if (s_propagations.Contains(option) && mount.Type == MountType.Bind)
            mount.Propagation = Propagation(option);
        else if (option is "z" or "Z" or "cached" or "delegated" or "consistent" or "nocopy" or "private" or "rprivate")
            item.Report.Remark(item.Node.At, item.Path, $"the option {option} has no effect here");
        else if (option.Length > 0)
            item.Refuse(
                $"got the option \"{option}\"; expected ro, rw"
                + (mount.Type == MountType.Bind ? ", rslave or rshared" : " or nocopy"));
    }

    private static void ReadRecursive(Field field, MountSpec mount) => field.RefuseIf(
        field.Text("enabled") is not (null or "enabled"),
        "mounts below the source are always included, which cannot be changed; leave `recursive` out");

    // Returns the mount propagation for the spec. The default becomes an empty text, as in specs from earlier releases.
    // Otherwise the spec would differ after an upgrade, and `orc apply` would replace the replicas.
    private static string Propagation(string? word) => word is null or "rprivate" or "private" ? "" : word;

    private static void Add(Field item, MountSpec mount, ServiceDraft service)
    {
        if (!mount.Target.StartsWith('/') || mount.Target.Split('/').Contains(".."))
            item.Refuse($"got \"{mount.Target}\" as the target; expected an absolute path in the container");
        else if (mount.Target.TrimEnd('/').Length == 0)
            item.Refuse(
                "got / as the target, which would hide all files of the container; mount on a directory below /");
        if (service.Container.Mounts.Any(m => m.Target.TrimEnd('/') == mount.Target.TrimEnd('/')))
            item.Refuse($"the service already has another mount at {mount.Target}; keep one of them");
        TemplateReader.Check(item, mount.Source);
        TemplateReader.Check(item, mount.Target);
        if (mount.Type == MountType.Bind)
            service.Stack.BindSources.Resolve(item, mount);
        if (mount.Type == MountType.Volume && mount.Source.Length > 0)
            Resolve(item, mount, service.Stack);
        service.Stack.AtLast(() =>
        {
            var stack = service.Stack.Spec.Name;
            if ((SharedVolumeRules.Error(stack, service.Spec, mount) ?? StandbyRules.Error(stack, service.Spec, mount))
                is { } error)
                item.Refuse(error);
        });
        service.Container.Mounts.Add(mount);
    }

    private static void Resolve(Field item, MountSpec mount, StackDraft stack) => stack.Afterwards(() =>
    {
        if (stack.FindVolume(mount.Source) is not { } volume)
        {
            item.Refuse($"there is no volume \"{mount.Source}\"; add it under `volumes:` at the top level of the file, "
                + "or write a path with ./ or / for a bind mount");
            return;
        }
        (mount.Ephemeral, mount.Standby, mount.NoBackup) = (volume.Ephemeral, volume.Standby, volume.NoBackup);
        item.Spend(volume.DriverOptions.Sum(option => option.Value.Length));
        mount.DriverOptions.Add(volume.DriverOptions);
        mount.VolumeId = volume.Id;
        mount.SharedVolume = volume is { Shared: true, DriverOptions.Count: 0 };
        mount.Shared &= !mount.SharedVolume;
        if (mount.Shared && mount.KindOf() != MountKind.RemoteVolume)
            item.Refuse(volume.DriverOptions.Count > 0
                ? $"x-orc-shared cannot be used with the volume {mount.Source}; with driver_opts, it is for a block "
                    + "device"
                : $"x-orc-shared belongs to the volume; move it to `volumes: {mount.Source}:` at the top level");
        if (volume.ExternalName.Length > 0)
            (mount.Source, mount.External) = (volume.ExternalName, true);
    });

    private static void ReadTmpfsOptions(Field item, string options, MountSpec mount)
    {
        foreach (var option in options.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var (key, value) = option.Split('=', 2) is [var k, var v] ? (k, v) : (option, "");
            if (key == "size" && ByteSize.TryParse(value, out var bytes))
                mount.TmpfsSizeBytes = bytes;
            else if (key == "mode")
                mount.TmpfsMode = ReadMode(item, value);
            else if (option is "ro" or "rw")
                mount.ReadOnly = option == "ro";
            else if (!TmpfsOptions.IsKnown(option) && !TmpfsOptions.IsDefault(option))
                item.Refuse($"got the option \"{option}\"; expected {TmpfsOptions.Accepted}");
            else if (!TmpfsOptions.IsDefault(option))
                mount.TmpfsOptions.Add(option);
        }
    }

    private static int ReadMode(Field field, string text)
    {
        if (FileModeReader.Octal(text) is { } mode)
            return mode;
        field.Refuse($"got \"{text}\" as the mode; expected an octal mode such as 1777 or 0755");
        return 0;
    }

    private static string ReadSubpath(Field field)
    {
        var path = field.Text("a path in the volume") ?? "";
        if (path.StartsWith('/') || path.Split('/').Contains(".."))
            field.Expected("a path in the volume, without a leading / and without ..");
        return path;
    }

    private static MountType ReadType(Field field) => field.OneOf("volume", "bind", "tmpfs") switch
    {
        "bind" => MountType.Bind,
        "tmpfs" => MountType.Tmpfs,
        _ => MountType.Volume,
    };
}
