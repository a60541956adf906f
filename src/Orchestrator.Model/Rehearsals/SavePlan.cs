using Orchestrator.Model.Backups;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Data that is saved in one way before a release, because it has the same writers.</summary>
/// <param name="Standby">Their group, if its snapshots have all of the data. Otherwise it is null.</param>
/// <param name="Schedules">Empty unless one round of backups has all of the data.</param>
public sealed record SavePlan(
    IReadOnlyList<DataCopy> Data, StandbyGroup? Standby, IReadOnlyList<VolumeSchedule> Schedules)
{
    public string Names => string.Join(", ", Data.Select(data => data.Name));

    public bool IsDatabase => Data.Any(data => data.IsOfDatabase);

    /// <summary>Returns all data that the services of a stack may convert, with the databases first.</summary>
    public static List<SavePlan> Of(ClusterState state, string stack)
    {
        var (saved, plans) = (new SavedData(state), new List<SavePlan>());
        var rest = RehearsalSource.DataOf(state, stack, saved).FindAll(data => IsWanted(saved, data));
        while (rest is [var first, ..])
        {
            List<DataCopy> together = [first, .. saved.CompanionsOf(first).Intersect(rest)];
            rest.RemoveAll(together.Contains);
            var group = StandbyGroups.Of(state).FirstOrDefault(each => each is { Policy: not null, Standby: not null }
                && each.OwnerId == first.Copy.NodeId && together.TrueForAll(data => each.Has(data.Volume.Name)));
            var round = first.Schedule is { } schedule && !saved.Rests(schedule) ? saved.GroupOf(schedule) : [];
            var hasAll = together.TrueForAll(data => round.Contains(data.Schedule!));
            plans.Add(new SavePlan(together, group, hasAll ? round : []));
        }
        return [.. plans.OrderBy(plan => !plan.IsDatabase)];
    }

    /// <summary>Returns a service that writes the files of a known database, and gets another release of it.</summary>
    public static string? FindConversion(ClusterState state, StackSpec next) =>
        (from present in state.Stacks.GetValueOrDefault(next.Name)?.Spec.Services ?? []
         where DatabasePaths.AreWrittenBy(present)
         let running = state.Services.GetValueOrDefault(ServiceIds.Of(next.Name, present.Name))?.Spec ?? present
         from spec in next.Services
         where spec.Job is null && IsOtherRelease(running.Container, spec.Container)
             && DatabasesOf(next.Name, spec).Intersect(DatabasesOf(next.Name, running)).Any()
             && (spec.Name == present.Name || next.Services.All(each => each.Name != present.Name))
         select spec.Name).FirstOrDefault();

    // A tag with a version moves only to corrections, but "latest" moves to any release.
    private static bool IsOtherRelease(ContainerSpec before, ContainerSpec after) =>
        before.Image.Split('@')[0] != after.Image.Split('@')[0] || (before.ImageDigest != after.ImageDigest
            && !after.Image.Split('@')[0].Split('/')[^1].Split(':').Skip(1).Any(tag => tag.Any(char.IsAsciiDigit))
            && before.ImageDigest.Length > 0);

    private static IEnumerable<string> DatabasesOf(string stack, ServiceSpec spec) => MountedData.Of(stack, spec, 1)
        .Where(mount => mount.IsWritable && DatabasePaths.Contains(spec, mount.Target)).Select(mount => mount.Volume);

    // A database needs all of its volumes. A file server may have far more than fits on a node.
    private static bool IsWanted(SavedData saved, DataCopy data) => data.Writers.Any() && (data.IsOfDatabase
        ? data.Exemption != BackupGap.Ephemeral
        : data.Exemption == BackupGap.None && (!data.IsShared || (data.Schedule is { } own && !saved.Rests(own))));
}
