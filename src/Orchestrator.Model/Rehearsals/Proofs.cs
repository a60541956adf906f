using Orchestrator.Model.Backups;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Decides when a stack is started from its backups, and keeps the results.</summary>
public static class Proofs
{
    private const string UsualTimes = "@weekly";
    private const long HourMs = 3_600_000, RetryMs = 20 * HourMs, MaxDownloadBytes = 20L << 30, SmallBytes = 16 << 20;

    public static IEnumerable<BackupProof> Of(ClusterState state) =>
        state.Stacks.Values.Select(stack => stack.Proof).OfType<BackupProof>();

    /// <summary>Returns the stack whose proof has been due for the longest time, or null.</summary>
    public static string? FindDue(ClusterState state, long nowMs)
    {
        if (state.FormatLevel < FormatLevel.Eighth || state.Cluster is not { VolumeSchedules.Count: > 0 } cluster)
            return null;
        var saved = new SavedData(state);
        return (from stack in state.Stacks.Values
                where stack.Preview is null && !cluster.WaitingStacks.Contains(stack.Name)
                let schedules = SchedulesOf(state, stack.Name, saved)
                let dueMs = NextMs(stack, schedules)
                // A backup that is being made is the one to prove.
                where dueMs <= nowMs && !schedules.Exists(each => each.Record.Failed is null
                    && VolumeSchedules.NextMs(each) <= nowMs)
                orderby dueMs
                select stack.Name).FirstOrDefault();
    }

    /// <summary>Returns why a stack is not rehearsed unless somebody asks for it, or null. Downloads cost money.
    /// </summary>
    public static string? FindCostLimit(ClusterState state, string stack)
    {
        var bytes = SchedulesOf(state, stack, new SavedData(state))
            .Where(each => each.Record.Plan is { Rehearse: "" } plan && !plan.Place.StartsWith('/'))
            .Sum(each => each.Record.Done.NeededBytes);
        return bytes <= MaxDownloadBytes ? null : $"it would download {Amount.Bytes(bytes)}, and the usual limit is "
            + $"{Amount.Bytes(MaxDownloadBytes)}; `--rehearse weekly` in the schedule lifts it";
    }

    /// <summary>Returns why a restored volume is too small for the present one, or null. Young data grows fast, so
    /// only a tenth counts as missing data.</summary>
    public static string? Compare(string volume, long restoredBytes, long presentBytes) =>
        restoredBytes < presentBytes / 10 && presentBytes - restoredBytes > SmallBytes
            ? $"the backup of {volume} has {Amount.Bytes(restoredBytes)}, but the volume has "
                + $"{Amount.Bytes(presentBytes)}"
            : null;

    public static IEnumerable<Finding> Findings(ClusterState state) =>
        from proof in Of(state)
        where proof.Error.Length > 0 && SchedulesOf(state, proof.Stack, new SavedData(state)).Count > 0
        select new Finding
        {
            Subject = "backup", Part = "rehearsal", About = proof.Stack, Stack = proof.Stack,
            Problem = $"stack {proof.Stack} has failed the rehearsal of its backups: {proof.Error}",
            Remedy = $"`orc cluster backup rehearse {proof.Stack}` tries again, and shows the log",
        };

    internal static Refusal? Note(Draft draft, BackupProof proof)
    {
        if (draft.Stack(proof.Stack) is not { } stack)
            return null;
        var next = proof.SkippedMs == 0 ? proof.Clone()
            : new BackupProof(stack.Proof ?? proof) { SkippedMs = proof.SkippedMs, Skipped = proof.Skipped };
        draft.Amend(new Stack(stack) { Proof = next });
        return null;
    }

    private static List<VolumeSchedule> SchedulesOf(ClusterState state, string stack, SavedData saved) =>
    [
        .. RehearsalSource.DataOf(state, stack, saved).Select(data => data.Schedule).OfType<VolumeSchedule>()
            .Where(each => each.Record is { Done: not null, Plan.Rehearse: not BackupTimes.Off } && !saved.Rests(each)),
    ];

    private static long? NextMs(Stack stack, List<VolumeSchedule> schedules)
    {
        long? After(long sinceMs, string usual) => schedules.Select(each => each.Record.Plan.Rehearse)
            .Min(times => CronSchedule.Parse(times.Length > 0 ? times : usual).Schedule?.After(sinceMs, null));
        if (schedules.Count == 0)
            return null;
        // A new stack is left alone while its team sets it up.
        if (stack.Proof is not { } last)
            return Math.Min(stack.CreatedMs + HourMs, After(stack.CreatedMs, "") ?? long.MaxValue);
        var triedMs = Math.Max(last.AtMs, last.SkippedMs);
        var isOpen = last.Error.Length + last.Skipped.Length > 0 && schedules.Exists(s => s.Record.Done.AtMs > triedMs);
        return Math.Min(After(triedMs, UsualTimes) ?? long.MaxValue, isOpen ? triedMs + RetryMs : long.MaxValue);
    }
}
