using Orchestrator.Model.State;

namespace Orchestrator.Model.Alerts;

/// <summary>Changes of alerts, channels and silences. They are in the state, so that a new leader repeats no
/// message.</summary>
internal static class AlertChanges
{
    private const int ChannelsMost = 20, SilencesOfStack = 100;

    public static Refusal? Apply(Draft draft, ChangeAlerts change)
    {
        var old = draft.Alerts;
        if (change.RemoveChannel.Length > 0 && old.Channels.All(channel => channel.Name != change.RemoveChannel))
            return Refuse.NotFound($"there is no channel '{change.RemoveChannel}'; `orc alert channel ls` lists them");
        var channels = Put(old.Channels, change.PutChannel, c => c.Name).Where(c => c.Name != change.RemoveChannel);
        var silences = Put(old.Silences, change.PutSilence, AlertRules.Describe).Where(s => s.UntilMs > draft.NowMs);
        // A replaced channel may have another receiver, which knows none of the open alerts.
        var replaced = draft.Level >= FormatLevel.Fifth ? change.PutChannel?.Name ?? "" : "";
        var alerts = Update(old.Alerts, change, replaced);
        draft.Alerts = new() { Alerts = { alerts }, Channels = { channels }, Silences = { silences } };
        return channels.Count() > ChannelsMost ? Refuse.Exhausted($"the cluster may have {ChannelsMost} channels")
            : silences.Count(silence => silence.Stack == change.PutSilence?.Stack) > SilencesOfStack
                ? Refuse.Exhausted($"at most {SilencesOfStack} silences fit; end some") : null;
    }

    private static IEnumerable<Alert> Update(IReadOnlyList<Alert> known, ChangeAlerts change, string replaced)
    {
        var (old, delivery) = (known.ToDictionary(alert => alert.Id), change.Delivery ?? new AlertDelivery());
        foreach (var alert in change.Put.Concat(known).ExceptBy(change.Remove, a => a.Id).OrderBy(a => a.SinceMs))
        {
            var (next, before) = (alert.Clone(), old.GetValueOrDefault(alert.Id) ?? new Alert());
            next.Told.Clear();
            next.Told.Add(before.Told.Concat(delivery.Started.Contains(alert.Id) ? [delivery.Channel] : [])
                .Except([change.RemoveChannel, replaced, delivery.Ended.Contains(alert.Id) ? delivery.Channel : ""]));
            next.ToldOutage.Clear();
            next.ToldOutage.Add(before.ToldOutage.Concat(delivery.Outages.Contains(alert.Id) ? [delivery.Channel] : [])
                .Intersect(alert.Finding?.Outage == true ? next.Told : []));
            yield return next;
        }
    }

    private static IEnumerable<T> Put<T>(IEnumerable<T> all, T? one, Func<T, string> key)
        where T : class => one is null ? all : all.Prepend(one).DistinctBy(key).OrderBy(key, StringComparer.Ordinal);
}
