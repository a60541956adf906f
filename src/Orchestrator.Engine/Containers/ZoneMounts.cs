using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>Makes the usual mounts of /etc/timezone and /etc/localtime work on every machine.</summary>
/// <param name="bundle">The container's directory.</param>
internal sealed class ZoneMounts(string bundle)
{
    private const string NameFile = "/etc/timezone", RulesFile = "/etc/localtime", Zones = "/zoneinfo/";

    /// <summary>Replaces a source that this machine lacks by a file of the container. An empty file of rules means UTC.
    /// </summary>
    public ContainerMount Supply(ContainerMount mount)
    {
        if (mount is not BindMount { Source: NameFile or RulesFile } bind || File.Exists(bind.Source))
            return mount;
        var path = Path.Combine(bundle, Path.GetFileName(bind.Source));
        WriteReadable(path, bind.Source == NameFile ? $"{FindName()}\n" : "");
        return bind with { Source = path };
    }

    /// <summary>Hides the image's link in a new writable layer. The mount would otherwise follow the link, and cover
    /// the rules of UTC.</summary>
    public void CoverLink(IEnumerable<PlannedMount> mounts, LayerView image)
    {
        var directory = Path.Combine(bundle, Bundle.UpperDirectory, "etc");
        if (mounts.All(mount => mount.Target != RulesFile) || Path.Exists(directory)
            || StatusIn(image, RulesFile) is not { Kind: FileKind.SymbolicLink }
            || StatusIn(image, "/etc") is not { Kind: FileKind.Directory } original)
            return;
        Directory.CreateDirectory(directory);
        FileSystem.ChangeOwner(directory, original.Uid, original.Gid);
        FileSystem.ChangeMode(directory, original.Permissions);
        WriteReadable(Path.Combine(directory, Path.GetFileName(RulesFile)), "");
    }

    private static FileStatus? StatusIn(LayerView image, string path) =>
        image.FindSelf(path) is { } file ? FileSystem.Status(file) : null;

    private static string FindName() =>
        new FileInfo(RulesFile).LinkTarget?.Split(Zones) is [_, var name] ? name : "UTC";

    private static void WriteReadable(string path, string text)
    {
        File.WriteAllText(path, text);
        FileSystem.ChangeMode(path, 0b110_100_100);
    }
}
