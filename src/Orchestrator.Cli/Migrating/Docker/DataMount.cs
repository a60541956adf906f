using Orchestrator.DockerSpecs;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>A mount of files that only one machine has.</summary>
/// <param name="Source">The name of a volume, or an absolute path without symbolic links.</param>
/// <param name="Target">The path in the container.</param>
internal sealed record DataMount(DockerMachine Machine, string Source, string Target, bool IsWritable)
{
    private const int RandomNameLength = 64;

    /// <summary>The source as Docker has got it.</summary>
    public string Written { get; init; } = Source;

    /// <summary>The mounted part of a volume, or an empty text.</summary>
    public string Subpath { get; init; } = "";

    public string Propagation { get; init; } = "";

    public bool IsPath => DataPaths.IsPath(Source);

    public bool IsUnnamed => Source.Length == RandomNameLength && Source.All(char.IsAsciiHexDigitLower);

    public static IEnumerable<DataMount> Of(DockerContainer container) => container.Json["Mounts"].Items
        .Select(mount => Find(
            container.Machine, mount["Type"].Text,
            mount["Type"].Text == "volume" ? mount["Name"].Text : mount["Source"].Text, mount["Destination"].Text,
            mount["RW"].IsTrue)?.WithOptions(container.AskedMount(mount["Destination"].Text), mount))
        .OfType<DataMount>();

    /// <summary>Returns the mounts that a service of Swarm would have on a machine.</summary>
    public static IEnumerable<DataMount> Of(RequestJson service, DockerMachine machine) =>
        service["Spec"]["TaskTemplate"]["ContainerSpec"]["Mounts"].Items
            .Select(mount => Find(
                machine, mount["Type"].Text, mount["Source"].Text, mount["Target"].Text, !mount["ReadOnly"].IsTrue))
            .OfType<DataMount>();

    public bool Overlaps(string machine, string source) => machine == Machine.Name
        && (source == Source || (IsPath && DataPaths.IsPath(source) && DataPaths.Overlap(source, Source)));

    private DataMount WithOptions(RequestJson asked, RequestJson shown) => this with
    {
        Subpath = IsPath ? "" : $"{Subpath}/{asked["VolumeOptions"]["Subpath"].Text}".Trim('/'),
        Propagation = !IsPath || shown["Propagation"].Text == "rprivate" ? "" : shown["Propagation"].Text,
    };

    private static DataMount? FindPath(DockerMachine machine, string written, string target, bool isWritable)
    {
        var real = machine.RealPaths.GetValueOrDefault(written, written);
        if (!DataPaths.MayHoldData(written))
            return null;
        // A node takes no files at a path of the system, so those behind a link go to the link's own path.
        var mount = new DataMount(machine, written, target, isWritable);
        if (!DataPaths.MayHoldData(real))
            return mount;
        foreach (var volume in machine.Volumes.Where(volume => !volume["Options"].Map.ContainsKey("device")))
            if (volume["Mountpoint"].Text is ['/', _, ..] home && DataPaths.IsWithin(real, home))
                return mount with { Source = volume["Name"].Text, Subpath = real[home.Length..].Trim('/') };
        return mount with { Source = real };
    }

    // Volumes with options are mounts of other storage, which the cluster makes in the same way.
    private static DataMount? Find(DockerMachine machine, string type, string source, string target, bool isWritable)
    {
        if (type == "bind")
            return FindPath(machine, DataPaths.Normalize(source), target, isWritable);
        if (type != "volume" || machine.FindVolume(source) is not { } volume || volume["Driver"].Text != "local")
            return null;
        var options = volume["Options"].Map;
        if (options.GetValueOrDefault("o", "").Split(',').Intersect(["bind", "rbind"]).Any())
            return Find(machine, "bind", options.GetValueOrDefault("device", "/"), target, isWritable);
        return options.ContainsKey("device") ? null : new DataMount(machine, source, target, isWritable);
    }
}
