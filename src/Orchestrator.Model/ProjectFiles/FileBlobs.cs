using Orchestrator.Model.State;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>The large archives of project files. Each is recorded as a manifest of the cluster's registry, so that it
/// gets spare copies like an image. The type of its artifact is the version of the files.</summary>
public static class FileBlobs
{
    /// <summary>Clients of the registry cannot reach this repository, because its name is invalid for them.</summary>
    public const string Repository = "_project-files";

    public const string MediaType = "application/vnd.orchestrator.project-files";

    /// <summary>An upload that no service uses is kept for this time, because its apply follows.</summary>
    internal const long KeptMs = 3_600_000;

    /// <summary>Returns the archive of a version, or null if no node has it that is ready.</summary>
    public static RegistryManifest? Find(ClusterState state, string version) =>
        state.Registry.Repositories.GetValueOrDefault(Repository)?.Manifests.Values.FirstOrDefault(
            blob => blob.ArtifactType == version
                && blob.NodeIds.Any(id => state.Nodes.GetValueOrDefault(id)?.Status == NodeStatus.NodeReady));

    /// <summary>Returns the version of the files in a manifest, or an empty text for an image.</summary>
    internal static string VersionIn(RegistryManifest manifest) =>
        manifest.Repository == Repository ? manifest.ArtifactType : "";
}
