using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Isolating;

/// <summary>Finds files that a sandbox shares with other containers. Its locks and appends count only inside it, so
/// they can damage each other's files.</summary>
public static class SandboxVolumes
{
    /// <param name="others">The other services and runs of the stack.</param>
    /// <returns>The warning, or null.</returns>
    public static string? FindShared(
        ClusterState state, string stack, ServiceSpec spec, IEnumerable<ServiceSpec> others) => (
        from mount in spec.IsolationLevel() == Isolation.Sandbox ? MountedData.Of(stack, spec, 1) : []
        where mount.IsWritable && IsShared(state, stack, spec, mount.Volume, others)
        select $"other containers use {mount.Volume}, too; a sandbox shares no locks, appends and sockets "
            + "with them, so they must not change the same file").FirstOrDefault();

    internal static bool IsShared(ClusterState state, string stack, ServiceSpec spec, string data) =>
        spec.IsolationLevel() == Isolation.Sandbox && IsShared(
            state, stack, spec, data,
            state.Services.Values.Where(other => other.Stack == stack && other.Name != spec.Name && IsPresent(other))
                .Select(other => other.Spec));

    private static bool IsShared(
        ClusterState state, string stack, ServiceSpec spec, string data, IEnumerable<ServiceSpec> others) =>
        spec.VolumeOverlap || (spec.Replicas > 1 && Sees(stack, spec, data, slot: 2) && Sees(stack, spec, data, 1))
        || others.Any(other => Sees(stack, other, data, 1))
        || state.Services.Values.Any(other =>
            other.Stack != stack && IsPresent(other) && Sees(other.Stack, other.Spec, data, 1));

    private static bool IsPresent(Service service) => service is { Removing: false, Run: null };

    // Tools such as exporters of metrics mount the whole machine, and lock no file of a service.
    private static bool Sees(string stack, ServiceSpec spec, string data, int slot) => MountedData.Of(stack, spec, slot)
        .Exists(mount => mount.Overlaps(data) && (mount.IsWritable || !DataPaths.IsPath(mount.Volume)
            || (DataPaths.MayHoldData(mount.Volume) && DataPaths.IsWithin(mount.Volume, data))));
}
