using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Containers;

/// <summary>The writable layer of an ended container, which waits for a successor. It is removed with its container.
/// </summary>
public static class KeptLayer
{
    internal static void PutAside(Container ended) => Directory.Move(ended.ChangesDirectory, PathOf(ended));

    /// <summary>Gives the layer to a container that has not started. It fits only on the same image.</summary>
    public static void HandOver(Container ended, Container next)
    {
        if (!Directory.Exists(PathOf(ended)) || ended.Record.ImageDigest != next.Record.ImageDigest)
            return;
        FileTree.Delete(next.ChangesDirectory);
        Directory.Move(PathOf(ended), next.ChangesDirectory);
    }

    private static string PathOf(Container container) => Path.Combine(container.Directory, "kept");
}
