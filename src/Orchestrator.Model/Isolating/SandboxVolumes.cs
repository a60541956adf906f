using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Finds volumes that a sandbox shares with another writer. Its locks and appends count only inside it, so
/// such writers can damage each other's files.</summary>
public static class SandboxVolumes
{
    /// <param name="others">The other services and runs of the stack.</param>
    /// <returns>The warning, or null.</returns>
    public static string? FindShared(ServiceSpec spec, IEnumerable<ServiceSpec> others) => (
        from source in WrittenBy(spec)
        where spec.IsolationLevel() == Isolation.Sandbox
        where spec.VolumeOverlap || spec is { Replicas: > 1, StableIdentity: false }
            || others.Any(other => WrittenBy(other).Contains(source))
        select $"other containers may write to {source}, too; a sandbox shares no locks, appends and sockets with "
            + "them, so they must not change the same file").FirstOrDefault();

    private static IEnumerable<string> WrittenBy(ServiceSpec spec) =>
        spec.Container.Mounts.Where(mount => mount is { ReadOnly: false, Source: not "" }).Select(m => m.Source);
}
