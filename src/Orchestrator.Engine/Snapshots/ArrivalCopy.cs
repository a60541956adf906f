using Orchestrator.Engine.Archives;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Snapshots;

/// <summary>Copies files that have arrived on the agent's disk to the place of a volume or a path.</summary>
public static class ArrivalCopy
{
    /// <exception cref="ContainerException">The source is gone, or the files cannot be written.</exception>
    public static async Task<TreeSum> MakeAsync(
        VolumeStore volumes, string source, string name, string arrival, CancellationToken cancellation)
    {
        using var files = new TreePasses(volumes.ArrivalPath(source));
        return await volumes.TakeAsync(
            name, arrival, (TreeCopy copy) => LocalPass.CopyAsync(files, copy, isLast: true, cancellation));
    }
}
