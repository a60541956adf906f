using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>Reads driver_opts of a volume. The nodes mount such a volume as Docker's local driver does.</summary>
internal static class DriverOptionsReader
{
    private static readonly Keys<VolumeSpec> s_keys = new("driver_opts", new Dictionary<string, string>
    {
        ["size"] = "write the size of a tmpfs as `o: size=100m`",
    })
    {
        { "type", (f, v) => Set(f, v, "a type such as nfs, cifs, tmpfs or ext4") },
        { "device", (f, v) => Set(f, v, "what is mounted, such as :/export or /srv/data") },
        { "o", (f, v) => Set(f, v, "options, such as addr=10.0.0.1,rw or bind") },
    };

    public static void Read(Field field, VolumeSpec volume)
    {
        var before = field.Report.ErrorCount;
        s_keys.Read(field, volume);
        var (type, device, options) = (Of(volume, "type"), Of(volume, "device"), Of(volume, "o").Split(','));
        if (field.Report.ErrorCount > before || volume.DriverOptions.Count == 0)
            return;
        if (type.Length == 0 && !options.Contains("bind") && !options.Contains("rbind"))
            field.Refuse("have no `type`; add one, such as `type: nfs`, or `o: bind` to use a directory of the nodes");
        if (options.Any(o => o is "bind" or "rbind") && device.Length > 0 && device[0] != '/')
            MakeAbsolute(field.Entries().First(e => e.Key == "device"), volume, device);
        if (device.Length == 0 && type != "tmpfs")
            field.Refuse("have no `device`; add what to mount, such as `device: \":/export\"`");
        if (type == "nfs" && device.StartsWith(':') && !options.Any(o => o.StartsWith("addr=", StringComparison.Ordinal)))
            field.Refuse("do not name the NFS server; add `addr=HOST` to `o`");
    }

    // Makes a relative path in the option `device` absolute. It begins at the directory of the compose file, as for
    // other bind mounts.
    private static void MakeAbsolute(Field field, VolumeSpec volume, string device)
    {
        var path = field.Node.At.Origin!.NodePathOf(device);
        field.Warn($"uses the directory {path} of the node, which must exist on every node that uses the volume");
        field.Report.Notes.NotePath(device, path, field.Node.At.Origin.Paths);
        volume.DriverOptions["device"] = path;
    }

    private static void Set(Field field, VolumeSpec volume, string accepted) => volume.DriverOptions[field.Key] = TemplateReader.Check(field, field.Written(accepted) ?? "");

    private static string Of(VolumeSpec volume, string key) => volume.DriverOptions.TryGetValue(key, out var value) ? value : "";
}
