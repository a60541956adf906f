using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Servers;

/// <summary>Changes the times after which the cluster acts on a node without signs of life.</summary>
internal static class SilenceChanges
{
    public static Refusal? Apply(Draft draft, UpdateCluster update, Cluster next)
    {
        if (draft.Level < FormatLevel.Fifth
            || update is { HasSilentAfterMs: false, HasDownAfterMs: false, HasJobLostAfterMs: false })
            return null;
        var set = next.Silence ??= new SilenceSettings();
        set.SilentAfterMs = update.HasSilentAfterMs ? update.SilentAfterMs : set.SilentAfterMs;
        set.DownAfterMs = update.HasDownAfterMs ? update.DownAfterMs : set.DownAfterMs;
        set.JobLostAfterMs = update.HasJobLostAfterMs ? update.JobLostAfterMs : set.JobLostAfterMs;
        return Check("node-silent-after", set.SilentAfterMs) ?? Check("node-down-after", set.DownAfterMs)
            ?? Check("job-lost-after", set.JobLostAfterMs) ?? CheckOrder(set);
    }

    private static Refusal? Check(string name, long ms) =>
        ms is 0 or (>= SilenceLimits.LeastMs and <= SilenceLimits.MostMs) ? null
            : Refuse.Invalid($"cluster: {name} is {Amount.Seconds(ms)}; it must be from 2 s to a day");

    private static Refusal? CheckOrder(SilenceSettings set) =>
        set.DownAfterMs == 0 || set.SilentAfterMs <= set.DownAfterMs ? null
            : Refuse.Invalid(
                $"cluster: node-silent-after is {Amount.Seconds(set.SilentAfterMs)}; it must not be more than "
                + $"node-down-after, which is {Amount.Seconds(set.DownAfterMs)}");
}
