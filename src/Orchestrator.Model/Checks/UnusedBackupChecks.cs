using Orchestrator.Model.Backups;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Names the backups of a removed volume when it is made anew.</summary>
internal static class UnusedBackupChecks
{
    public static IEnumerable<ChangeFinding> Of(StackChange stack)
    {
        var histories = new BackupHistories(stack.State);
        return from service in stack.State.Cluster is { VolumeSchedules.Count: > 0 } ? stack.Services : []
               from volume in NamesOf(stack.Name, service.After).Except(NamesOf(stack.Name, service.Before?.Spec))
               let schedule = histories.FindUnused(volume)
               where schedule is not null
               select stack.Create(
                   FindingKind.Volumes, service.After.Name, volume,
                   $"service {service.After.Name} begins without the data of {MountedData.Describe(volume)}, "
                   + $"although the cluster has its backup {schedule.Record.Done.Name}",
                   $"to get the data back, run `{Advise(schedule)}` afterwards");
    }

    // Other volumes of the stack may have newer data, so the advice names only this one.
    private static string Advise(VolumeSchedule schedule) =>
        $"orc volume backup restore {Need.Quote(schedule.Volume)} {schedule.Record.Done.Name} --stop";

    private static IEnumerable<string> NamesOf(string stack, ServiceSpec? spec) =>
        from slot in spec is null ? [] : Enumerable.Range(1, Math.Max(1, spec.Replicas))
        from volume in VolumeNames.Pinning(stack, spec!, slot)
        where !VolumeNames.MountsOf(stack, spec!, slot, volume).Any(mount => mount.NoBackup)
        select volume;
}
