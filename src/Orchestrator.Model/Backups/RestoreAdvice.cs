using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Names the command that brings lost data back, and the backup that it would take.</summary>
public static class RestoreAdvice
{
    /// <summary>Returns a text such as "`orc cluster restore shop` (its backups are in /mnt)".</summary>
    /// <param name="target">The hostname of the node that should get the data, if one is known.</param>
    public static string For(ClusterState state, Volume volume, VolumeCopy copy, string target = "NODE")
    {
        var hostname = state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode;
        if (state.Cluster?.VolumeSchedules.FirstOrDefault(
            each => each.Volume == volume.Name && (each.Node.Length == 0 || each.Node == hostname)) is not { } schedule)
            return $"`orc volume restore {volume.Name}{(HasSeveral(volume) ? $"@{hostname}" : "")} FILE "
                + $"--node {target}`";
        var isGivenUp = copy.RemovedNode.Length > 0 || state.Cluster.WaitingStacks.Contains(volume.Stack);
        var command = isGivenUp && state.Stacks.ContainsKey(volume.Stack)
            ? $"orc cluster restore {volume.Stack}"
            : $"orc volume backup restore {VolumeSchedules.NameOf(schedule)} --node {target}";
        var place = schedule.Record.Plan.Place;
        return schedule.Record.Done is { } done
            ? $"`{command}` ({place} has {done.Name})" : $"`{command}` (its backups are in {place})";
    }

    /// <summary>Returns whether a command must say which copy it means.</summary>
    internal static bool HasSeveral(Volume volume) => volume.Copies.Count(copy => !copy.LeftBehind) > 1;
}
