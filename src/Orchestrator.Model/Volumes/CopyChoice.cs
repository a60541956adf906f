using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds out what it means if a user chooses the files of one node for a volume.</summary>
public static class CopyChoice
{
    /// <summary>Returns the copies in use whose place the chosen one takes.</summary>
    public static List<VolumeCopy> GivenUpFor(Volume volume, VolumeCopy chosen)
    {
        if (volume.RivalsOf(chosen).ToList() is [_, ..] rivals)
            return rivals;
        // Files of another origin can stand in for a slot's data only if it is clear which slot is meant.
        var ofSlots = volume.Copies.Where(copy => !copy.LeftBehind && copy.Users.Any(user => user.OfSlot)).ToList();
        return chosen.Users.Count == 0 && ofSlots.Count == 1 ? ofSlots : [];
    }

    /// <summary>Returns the volume and those that must follow the choice, because its slots need them on one node.
    /// </summary>
    public static List<Volume> Together(ClusterState state, Volume volume, string nodeId)
    {
        var (together, slots) = (new List<Volume> { volume }, SlotsOf(volume, nodeId).ToHashSet());
        var open = state.Volumes.Values.Where(other => other.Name != volume.Name && other.On(nodeId) is { } copy
            && CanBeChosen(DataRules.WhyNotStart(state, other, copy))).ToList();
        while (open.Find(other => slots.Overlaps(SlotsOf(other, nodeId))) is { } connected)
        {
            open.Remove(connected);
            together.Add(connected);
            slots.UnionWith(SlotsOf(connected, nodeId));
        }
        return together;
    }

    // Missing files need another command, which their service names after this choice.
    private static bool CanBeChosen(DataObstacle? obstacle) =>
        obstacle is { Kind: not DataObstacleKind.Uncompared, IsMissing: false };

    private static IEnumerable<(string ServiceId, int Slot)> SlotsOf(Volume volume, string nodeId) =>
        from copy in GivenUpFor(volume, volume.On(nodeId)!).Append(volume.On(nodeId)!)
        from user in copy.Users
        select (user.ServiceId, user.Slot);
}
