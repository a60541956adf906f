using Orchestrator.Execution;
using Orchestrator.Oci.Runtime;

namespace Orchestrator.Engine.Containers;

/// <summary>
/// Gives new names to volumes that were created for one container. Otherwise they would be removed together with the
/// container.
/// </summary>
public static class OwnVolumes
{
    /// <summary>Renames the volumes, so that later containers can use them by their new names. Programs that have files
    /// open in them are not affected.</summary>
    /// <param name="engine">The container's engine.</param>
    /// <param name="container">The container. If it is being started, its volumes keep their names.</param>
    /// <param name="nameOf">Returns the new name of the volume that is mounted at a path of the container.</param>
    public static void Keep(ContainerEngine engine, Container container, Func<string, string> nameOf)
    {
        if (container.Record.OwnVolumes.Count == 0 || container.State == ContainerState.Starting)
            return;
        var path = Path.Combine(container.Directory, "config.json");
        var config = RuntimeConfig.Parse(File.ReadAllBytes(path));
        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var own in container.Record.OwnVolumes)
            if (config.Mounts.FirstOrDefault(m => m.Source == engine.Volumes.PathOf(own)) is { } mount && engine.Volumes.Rename(own, nameOf(mount.Destination)))
                names[own] = nameOf(mount.Destination);
        // If another volume already has the new name, for example that of a newer container, this volume keeps its old
        // name. It is then removed together with this container.
        if (names.Count == 0)
            return;
        var text = names.Aggregate(File.ReadAllText(path), (t, n) => t.Replace(engine.Volumes.PathOf(n.Key), engine.Volumes.PathOf(n.Value), StringComparison.Ordinal));
        AtomicFile.Write(path, System.Text.Encoding.UTF8.GetBytes(text));
        container.Become(container.Record with
        {
            OwnVolumes = [.. container.Record.OwnVolumes.Where(v => !names.ContainsKey(v))],
            Volumes = [.. container.Record.Volumes.Select(v => names.GetValueOrDefault(v, v))],
        });
    }
}
