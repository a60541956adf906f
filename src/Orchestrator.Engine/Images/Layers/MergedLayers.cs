using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Images.Layers;

/// <summary>Opens the files of layers as a container would see them. The kernel merges the layers.</summary>
internal static class MergedLayers
{
    /// <param name="layers">The directories of the layers, the top layer first.</param>
    /// <param name="temporary">A path that does not exist yet.</param>
    public static SafeFileHandle Open(IReadOnlyList<string> layers, string temporary)
    {
        if (layers.Count == 1)
            return FileSystem.Open(layers[0], OpenFlags.Directory);
        Directory.CreateDirectory(temporary);
        try
        {
            if (layers.Count == 0)
                return FileSystem.Open(temporary, OpenFlags.Directory);
            Mount(layers, temporary);
            try
            {
                return FileSystem.Open(temporary, OpenFlags.Directory);
            }
            finally
            {
                // Unmount at once, so that no mount remains if this process is killed. The files stay readable by the
                // open descriptor.
                Mounts.Unmount(temporary);
            }
        }
        finally
        {
            Directory.Delete(temporary);
        }
    }

    /// <summary>Mounts layers read-only. There must be two or more.</summary>
    public static void Mount(IReadOnlyList<string> layers, string target, string more = "")
    {
        // Name the layers by their descriptors. mount(2) accepts only one page of options, and full paths of many
        // layers would not fit.
        var opened = new List<SafeFileHandle>();
        try
        {
            foreach (var layer in layers)
                opened.Add(FileSystem.Open(layer, OpenFlags.Path | OpenFlags.Directory));
            var lower = string.Join(':', opened.Select(l => $"/proc/self/fd/{l.Number()}"));
            Mounts.Mount("overlay", target, "overlay", MountFlags.None, $"lowerdir={lower}{more}");
        }
        finally
        {
            opened.ForEach(l => l.Dispose());
        }
    }
}
