using Orchestrator.Engine.Volumes;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>Finds the containers that use a volume or the directory of a bind mount.</summary>
public static class VolumeUsers
{
    /// <summary>Returns the containers that have not ended, and during whose life the files must not be replaced. A
    /// reader of a directory does not count, because it may be a monitor of the whole machine.</summary>
    public static IEnumerable<Container> Of(ContainerEngine engine, string name) =>
        engine.Containers.Where(c => c.State != ContainerState.Ended
            && (PathStore.IsPath(name) ? WritesTo(c, name) : c.Record.Volumes.Contains(name)));

    public static IEnumerable<Container> Writers(ContainerEngine engine, string name) =>
        Of(engine, name).Where(c => c.State != ContainerState.Created && !c.Record.ReadOnlyVolumes.Contains(name));

    // The configuration is read, because the records of containers do not list bind mounts.
    private static bool WritesTo(Container container, string path)
    {
        try
        {
            return RuntimeConfig.Parse(File.ReadAllBytes(Path.Combine(container.Directory, "config.json"))).Mounts
                .Any(m => m is { Type: "bind", Source: { } source } && !m.Options.Contains("ro")
                    && Overlap(source, path));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The container has just been removed.
            return false;
        }
    }

    private static bool Overlap(string source, string path) =>
        source.TrimEnd('/') + "/" is { Length: > 1 } mounted
        && (mounted.StartsWith(path + "/", StringComparison.Ordinal)
            || path.StartsWith(mounted, StringComparison.Ordinal));
}
