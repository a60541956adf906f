using Orchestrator.Oci.Archives;

namespace Orchestrator.Engine.Volumes;

/// <summary>The record of a path at which the cluster has put files of a project.</summary>
/// <param name="Path">The file or directory.</param>
/// <param name="Version">The version of the files.</param>
/// <param name="Stamps">Identify a file as it was written. The second stamp is that of the version before, because a
/// crash may prevent its replacement. A directory has none.</param>
/// <param name="IsRemoved">True if the file was deleted because nobody had changed it.</param>
internal sealed record DeliveryRecord(string Path, string Version, string[] Stamps, bool IsRemoved = false)
{
    /// <summary>The owner and the write bits that a removed file had, which its successor gets.</summary>
    public ChosenAccess? Access { get; init; }
}
