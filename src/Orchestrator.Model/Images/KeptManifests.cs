using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Lists the manifests of the cluster's registry that a node shall store, and finds the agent's reports that
/// say something new about them.</summary>
public static class KeptManifests
{
    /// <summary>Returns the manifests that the node shall have, each once.</summary>
    public static IEnumerable<KeptManifest> Of(RegistryRecords registry, string nodeId)
    {
        var held = registry.On(nodeId).Repositories;
        return held.Keys.Select(digest => Of(
            registry.Find(held.Of(digest)[0], digest)!, RevisionOf(registry, nodeId, digest)));
    }

    /// <summary>Returns a number that grows when the node is asked for the manifest again. It is never 0.</summary>
    public static ulong RevisionOf(RegistryRecords registry, string nodeId, string digest) =>
        registry.On(nodeId).Repositories.Of(digest)
            .Max(name => Math.Max(1UL, SinceWhen(registry.Find(name, digest)!, nodeId)));

    /// <summary>Returns whether the node sent the report before it was last asked for the manifest. Such a report is
    /// ignored, because the node may have deleted the content since.</summary>
    /// <param name="manifest">The manifest.</param>
    /// <param name="nodeId">The node.</param>
    /// <param name="revision">The revision in the report. It is 0 in log entries of early releases.</param>
    public static bool IsLate(RegistryManifest manifest, string nodeId, ulong revision) =>
        revision != 0 && revision < SinceWhen(manifest, nodeId);

    /// <summary>Returns whether the report changes the state. An agent reports all of its manifests after each start,
    /// and may repeat an attempt that fails.</summary>
    public static bool IsNews(RegistryRecords registry, string nodeId, KeptManifestReport report, long nowMs) =>
        registry.On(nodeId).Repositories.Of(report.Digest).Select(name => registry.Find(name, report.Digest)!)
            .Where(manifest => !IsLate(manifest, nodeId, report.Revision))
            .Any(manifest => report.Error.Length == 0 ? !manifest.NodeIds.Contains(nodeId)
                : manifest.NodeIds.Contains(nodeId) || !HasJustFailed(manifest, nodeId, nowMs));

    private static bool HasJustFailed(RegistryManifest manifest, string nodeId, long nowMs) =>
        manifest.Failed.Any(f => f.NodeId == nodeId && nowMs - f.AtMs < CopyPlan.RetryAfterMs / 2);

    private static ulong SinceWhen(RegistryManifest manifest, string nodeId) =>
        manifest.Asked.FirstOrDefault(a => a.NodeId == nodeId)?.Revision ?? 0;

    private static KeptManifest Of(RegistryManifest manifest, ulong revision) => new()
    {
        Digest = manifest.Digest,
        Size = manifest.Size,
        MediaType = manifest.MediaType,
        References = { manifest.References },
        Revision = revision,
    };
}
