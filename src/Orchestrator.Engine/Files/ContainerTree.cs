using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Files;

/// <summary>Writes all files of a container as one tar, for example to make an image of them. Unlike
/// <see cref="ContainerFiles"/>, this keeps hard links and extended attributes, and leaves out the content of
/// mounts.</summary>
public static class ContainerTree
{
    /// <exception cref="ContainerException">The container's files cannot be read.</exception>
    public static void Write(Container container, StoredImage image, Stream output, CancellationToken cancellation)
    {
        try
        {
            using var root = ContainerRoot.Open(container, image, out var ids);
            LayerWriter.WriteTree(root, output, cancellation, ids);
        }
        catch (Exception e) when (e is LinuxException or InvalidDataException)
        {
            throw new ContainerException($"the files of container {container.Id} cannot be read: {e.Message}", e);
        }
    }
}
