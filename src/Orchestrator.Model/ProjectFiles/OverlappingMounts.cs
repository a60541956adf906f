using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Finds other mounts that have left files in a directory. A node records sent files for each mounted path, so
/// it cannot follow a mount that becomes narrower or wider.</summary>
internal static class OverlappingMounts
{
    /// <summary>Returns the paths above and within the offered one at which replicas have had files on the node.
    /// The sources of the offer do not count.</summary>
    public static IEnumerable<string> On(ClusterState state, OfferedPath offer, Node node) =>
        state.Volumes.Values
            .Where(volume => DataPaths.IsPath(volume.Name) && DataPaths.Overlap(volume.Name, offer.Path)
                && volume.Copies.Any(copy => copy.NodeId == node.Id && copy is { Filled: true, LeftBehind: false }))
            .Select(volume => volume.Name).Except(offer.Sources.Append(offer.Path), StringComparer.Ordinal)
            .Order(StringComparer.Ordinal);

    /// <summary>Returns why the node gets no files, or null if no other mount is the reason.</summary>
    public static string? Explain(ClusterState state, OfferedPath offer, Node node) =>
        On(state, offer, node).FirstOrDefault() is { } other
            ? $"{offer.Path} keeps the files that {node.Hostname} has from a mount of {other}; {Sending.Copy}" : null;
}
