using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Keeps the replicas of all nodes away from <see cref="SharedData"/> while one node works on it.</summary>
internal static class SharedHolds
{
    public static Refusal? Hold(Draft draft, HoldVolume hold)
    {
        if (draft.Level < FormatLevel.Eighth)
            return Refuse.Conflict(LevelErrors.TooEarly("a backup of shared files"));
        if (draft.Cluster!.SharedHolds.FirstOrDefault(each => each.Name == hold.Name) is { } known)
            return Refuse.Conflict($"volume {hold.Name}: it {known.Reason} already; wait until that is done");
        var spared = hold.SparesNode ? hold.NodeId : "";
        var users = draft.Services.SelectMany(service => draft.ReplicasOf(service.Id).All)
            .Where(replica => SharedData.IsUser(replica, hold.Name) && replica.NodeId != spared).ToList();
        var running = users.FindAll(each => each.Desired == DesiredState.DesiredRunning);
        if (!hold.Stop && (hold.SparesNode ? users : running) is [var user, ..])
            return Refuse.Conflict($"volume {hold.Name}: {user.ServiceId} uses it"
                + (hold.SparesNode ? " on another node" : "; add --stop to stop its replicas while the command runs"));
        var next = draft.Cluster.Clone();
        next.SharedHolds.Add(new SharedHold { Name = hold.Name, Reason = hold.Reason, SparedNodeId = spared });
        draft.Put(next);
        running.ForEach(each => draft.Stop(each));
        return null;
    }

    /// <returns>False if the name has no such hold.</returns>
    public static bool TryRelease(Draft draft, string name)
    {
        if (draft.Cluster?.SharedHolds.FirstOrDefault(each => each.Name == name) is not { } hold)
            return false;
        var next = draft.Cluster.Clone();
        next.SharedHolds.Remove(hold);
        draft.Put(next);
        return true;
    }

    public static IEnumerable<SharedHold> Of(ClusterState state, Service service, ServiceSpec spec, int slot) =>
        (state.Cluster?.SharedHolds ?? []).Where(hold => SharedData.Mounts(service.Stack, spec, slot, hold.Name));
}
