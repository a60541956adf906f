using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Updates;

/// <summary>The snapshots that show a service's volumes just before an update. A new version may convert the data, so
/// that the earlier one can no longer read it.</summary>
/// <param name="Obstacle">The reason why a snapshot is missing, or null if none is.</param>
public sealed record UpdateSnapshots(IReadOnlyList<UpdateSnapshot> All, string? Obstacle)
{
    private const long LagMsMost = 300_000;

    /// <param name="sinceMs">The cluster's time before which all writes must be in the snapshots.</param>
    public static UpdateSnapshots Find(ClusterState state, Service service, StandbyFacts facts, long sinceMs)
    {
        var groups = StandbyGroups.Of(state).Where(g => g.Policy is not null && g.IsUsedBy(service.Id)).ToList();
        if (VolumesOf(state, service).FirstOrDefault(name => !groups.Exists(group => group.Has(name))) is { } alone)
            return new UpdateSnapshots([], $"volume {alone} has no standby yet");
        var found = new List<UpdateSnapshot>();
        foreach (var group in groups)
        {
            // A snapshot counts only when the standby has it, so that it also survives the loss of the owner.
            if (facts.CopyOn(group.Record.NodeId, group) is not { } copy)
                return new UpdateSnapshots([], $"no standby has a snapshot of volume {group.Names}");
            if (copy.FreshMs < sinceMs || facts.LagMs(copy) > LagMsMost)
                return new UpdateSnapshots([], $"the standby has no new snapshot of volume {group.Names}");
            found.AddRange(group.Volumes.Select(v => new UpdateSnapshot { Volume = v.Name, Name = copy.Snapshot }));
        }
        return new UpdateSnapshots(found, null);
    }

    /// <summary>Returns the commands that bring the data back. The volumes of a group return together.</summary>
    public static string Describe(IEnumerable<UpdateSnapshot> snapshots) => string.Join(" and ", snapshots
        .DistinctBy(snapshot => snapshot.Name)
        .Select(snapshot => $"`orc volume restore {snapshot.Volume} --at {snapshot.Name} --stop`"));

    // A job that has never run has no volumes yet, and so no data to lose.
    private static IEnumerable<string> VolumesOf(ClusterState state, Service service) => !service.Spec.HasStandby() ? []
        : from volume in state.Volumes.Values
          from copy in volume.Copies
          from user in copy.Users
          where !copy.LeftBehind && user.ServiceId.Split('@')[0] == service.Id
          where VolumeNames.MountsOf(service.Stack, service.Spec, user.Slot, volume.Name)
              .Any(mount => mount.Standby is not null)
          select volume.Name;
}
