using Orchestrator.Model.State;

namespace Orchestrator.Model.Previews;

/// <summary>Keeps the last room of a disk for production.</summary>
public static class PreviewRoom
{
    private const long SpareBytesMost = 10L << 30, SpareFilesMost = 500_000;

    public static bool IsLow(DiskFacts disk) => disk.FreeBytes < Math.Min(disk.TotalBytes / 10, SpareBytesMost)
        || disk.FreeFiles < Math.Min(disk.TotalFiles / 10, SpareFilesMost);

    /// <summary>Stops all previews on a node whose disk is low. A search for the one that writes would take too long.
    /// </summary>
    public static IEnumerable<SwitchStack> FindStops(ClusterState state, string nodeId)
    {
        if (!state.Nodes.TryGetValue(nodeId, out var node))
            return [];
        var reason = $"the disk of {node.Hostname} ran low, and previews give way";
        return state.ReplicasOn(nodeId).All.Values.Where(replica => KeepsRunning(state, replica))
            .Select(replica => replica.Stack).Distinct()
            .Where(stack => state.Stacks.GetValueOrDefault(stack)?.Preview is not null)
            .Select(stack => new SwitchStack
            {
                Name = stack, Stopped = true, Reason = $"{reason}; make room, and run `orc stack start {stack}`",
            });
    }

    private static bool KeepsRunning(ClusterState state, Replica replica) =>
        replica.IsLive() && replica.Desired == DesiredState.DesiredRunning
        && state.Services.GetValueOrDefault(replica.ServiceId) is { Stopped: false, Removing: false };
}
