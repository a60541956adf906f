using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Files;

/// <summary>Opens the root directory of a container. For a running container, this directory includes all mounts. For
/// other containers, this class mounts the image's layers and the writable layer, opens the directory, and unmounts
/// them again.</summary>
internal static class ContainerRoot
{
    /// <param name="image">The image, or null if the container must run.</param>
    /// <param name="ids">The ids that the files have. Those of a container that does not run are plain.</param>
    /// <exception cref="ContainerException">The directory cannot be opened.</exception>
    public static SafeFileHandle Open(
        Container container, StoredImage? image, out IdRange ids, StoppedTree? tree = null)
    {
        try
        {
            ids = container.Ids;
            if (container is { State: ContainerState.Running, Record.Process: { } process, Ended.IsCompleted: false })
                return OpenRootOf(container, process);
            ids = default;
            return image is null ? throw new ContainerException($"container {container.Id} has just ended")
                : Namespaces.WithOwnMounts(() => OpenOverlay(Path.GetDirectoryName(container.LogPath)!, image, tree));
        }
        catch (LinuxException e)
        {
            throw new ContainerException($"the files of container {container.Id} cannot be opened: {e.Message}", e);
        }
    }

    // Opens the root directory by the container's process. Check the process after that, because it may have ended, and
    // its pid may belong to another process by then.
    private static SafeFileHandle OpenRootOf(Container container, ProcessMark process)
    {
        var root = FileSystem.Open(container.Record.RootPath, OpenFlags.Path | OpenFlags.Directory);
        using var alive = Processes.Find(process.Pid, process.StartTime);
        if (alive is not null)
            return root;
        root.Dispose();
        throw new ContainerException($"container {container.Id} has just ended");
    }

    // Mounts the container's files, opens them, and unmounts them at once. They can still be used by the open
    // descriptor.
    private static SafeFileHandle OpenOverlay(string bundle, StoredImage image, StoppedTree? tree)
    {
        var target = Path.Combine(bundle, Bundle.RootDirectory);
        MountOverlay(target, bundle, image.LayerDirectories);
        try
        {
            return tree?.Open(target) ?? FileSystem.Open(target, OpenFlags.Path | OpenFlags.Directory);
        }
        finally
        {
            Mounts.Unmount(target);
        }
    }

    // The system call mount accepts only one page of options, and the paths of many layers would not fit. So open the
    // layers and pass the paths of their descriptors, which are shorter.
    private static void MountOverlay(string target, string bundle, IReadOnlyList<string> layers)
    {
        var opened = new List<SafeFileHandle>();
        try
        {
            foreach (var layer in layers)
                opened.Add(FileSystem.Open(layer, OpenFlags.Path | OpenFlags.Directory));
            var lower = string.Join(':', opened.Select(l => $"/proc/self/fd/{l.Number()}"));
            var upper = Escape(Path.Combine(bundle, Bundle.UpperDirectory));
            var work = Escape(Path.Combine(bundle, Bundle.WorkDirectory));
            var options = $"lowerdir={lower},upperdir={upper},workdir={work}";
            Mounts.Mount("overlay", target, "overlay", MountFlags.None, options);
        }
        finally
        {
            opened.ForEach(l => l.Dispose());
        }
    }

    private static string Escape(string path) => path
        .Replace("\\", "\\\\", StringComparison.Ordinal).Replace(":", "\\:", StringComparison.Ordinal).Replace(",", "\\,", StringComparison.Ordinal);
}
