namespace Orchestrator.DockerApi.Containers;

/// <summary>Finds the mounts of a new container that Docker refuses, and uses its words.</summary>
internal static class MountFaults
{
    public static IEnumerable<string> Find(RequestJson host) =>
    [
        .. from mount in host["Mounts"].Items
           let type = mount["Type"].Text
           from options in (string[])["Bind", "Volume", "Tmpfs"]
           where mount.HasValue($"{options}Options") && !options.StartsWith(type, StringComparison.OrdinalIgnoreCase)
           select $"{options}Options must not be specified on mount type \"{type}\"",
        .. from mount in host["Mounts"].Items
           from fault in OfTarget(mount["Target"].Text).Concat(OfSource(mount))
           select $"invalid mount config for type \"{mount["Type"].Text}\": {fault}",
        .. host["Tmpfs"].Names.SelectMany(OfTarget),
        .. from other in host["VolumesFrom"].Texts
           from mode in other.Split(':', 2).Skip(1).Except(["ro", "rw"])
           select $"invalid mode: {mode}; expected ro or rw",
    ];

    /// <summary>Docker refuses these with the status 500.</summary>
    public static IEnumerable<string> OfBind(string bind)
    {
        var (parts, words) = (bind.Split(':'), $"invalid volume specification: '{bind}'");
        var modes = parts.ElementAtOrDefault(2)?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [];
        if (parts is { Length: > 3 } or ["", ..])
            yield return $"{words}; expected SOURCE:TARGET[:OPTIONS]";
        if (modes.Except(MountRequest.Modes).Any() || (modes.Contains("ro") && modes.Contains("rw")))
            yield return $"invalid mode: {parts[2]}; expected a mode among {string.Join(", ", MountRequest.Modes)}";
        var type = parts is [['/', ..], _, ..] ? "bind" : "volume";
        foreach (var fault in OfTarget(parts.Take(2).Last()))
            yield return $"{words}: invalid mount config for type \"{type}\": {fault}";
    }

    private static string[] OfTarget(string target) => target switch
    {
        "" => ["field Target must not be empty"],
        [not '/', ..] => [Relative(target)],
        _ => target.Trim('/').Length == 0 ? ["invalid specification: destination can't be '/'"] : [],
    };

    private static IEnumerable<string> OfSource(RequestJson mount)
    {
        var (type, source, bind) = (mount["Type"].Text, mount["Source"].Text, mount["BindOptions"]);
        if (type is not ("" or "volume" or "bind" or "tmpfs"))
            yield return "mount type unknown; expected volume, bind or tmpfs";
        if (type == "tmpfs" && source.Length > 0)
            yield return "field Source must not be specified";
        if (mount["VolumeOptions"]["Subpath"].Text.Split('/') is ["..", ..])
            yield return "subpath must be a relative path within the volume";
        if (type != "bind")
            yield break;
        if (!source.StartsWith('/'))
            yield return source.Length == 0 ? "field Source must not be empty" : Relative(source);
        if (bind["Propagation"].Text is [_, ..] mode && !MountRequest.Propagations.Contains(mode))
            yield return $"invalid propagation mode: {mode}; expected {string.Join(", ", MountRequest.Propagations)}";
        if (!bind["CreateMountpoint"].IsTrue && !Path.Exists(source))
            yield return $"bind source path does not exist: {source}";
    }

    private static string Relative(string path) => $"invalid mount path: '{path}' mount path must be absolute";
}
