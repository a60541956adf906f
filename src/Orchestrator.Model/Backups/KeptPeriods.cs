using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>The settings with which a plan keeps the backups of weeks and months.</summary>
public static class KeptPeriods
{
    public const int MaxPeriods = 1200;

    public static bool HasAny(BackupPlan plan) => plan.KeepWeekly > 0 || plan.KeepMonthly > 0;

    public static bool AreFewer(BackupPlan plan, BackupPlan earlier) =>
        plan.KeepWeekly < earlier.KeepWeekly || plan.KeepMonthly < earlier.KeepMonthly;

    public static string? Error(BackupPlan plan) =>
        Error("--keep-weekly", plan.KeepWeekly) ?? Error("--keep-monthly", plan.KeepMonthly);

    /// <summary>Fills in the settings that a request has left out, so that a forgotten flag does not delete a year of
    /// backups. A zero is not stored, because earlier servers do not know the fields.</summary>
    public static void Inherit(BackupPlan plan, BackupPlan? earlier)
    {
        plan.KeepWeekly = plan.HasKeepWeekly ? plan.KeepWeekly : earlier?.KeepWeekly ?? 0;
        plan.KeepMonthly = plan.HasKeepMonthly ? plan.KeepMonthly : earlier?.KeepMonthly ?? 0;
        plan.Rehearse = plan.Rehearse.Length > 0 ? plan.Rehearse : earlier?.Rehearse ?? "";
        if (plan.KeepWeekly == 0)
            plan.ClearKeepWeekly();
        if (plan.KeepMonthly == 0)
            plan.ClearKeepMonthly();
    }

    /// <summary>Returns a text such as "14, 8 weekly, 12 monthly".</summary>
    public static string Describe(BackupPlan plan) => $"{plan.Keep}"
        + (plan.KeepWeekly > 0 ? $", {plan.KeepWeekly} weekly" : "")
        + (plan.KeepMonthly > 0 ? $", {plan.KeepMonthly} monthly" : "");

    /// <summary>Returns the other schedules that must keep the same moments, because they are saved together.</summary>
    public static List<VolumeSchedule> PeersOf(ClusterState state, VolumeSchedule schedule)
    {
        if (!state.Cluster!.VolumeSchedules.Append(schedule).Any(each => HasAny(each.Record.Plan)))
            return [];
        var saved = new SavedData(state, schedule);
        var ofStack = saved.Find(schedule) is { } data ? saved.PeersOf(data).Select(peer => peer.Schedule!) : [];
        return [.. saved.GroupOf(schedule).Skip(1).Concat(ofStack).DistinctBy(VolumeSchedules.NameOf)];
    }

    private static string? Error(string flag, int count) =>
        count is < 0 or > MaxPeriods ? $"{flag} is {count}; it must be 0 to {MaxPeriods}" : null;
}
