using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Finds the differences between two versions of a service's endpoint. Only these are sent to the nodes, because a
/// service may have thousands of backends, and many nodes get each change.
/// </summary>
internal static class EndpointDifference
{
    /// <summary>
    /// Returns the added and removed backends, or null if other fields differ, too. Then the whole endpoint must be
    /// sent.
    /// </summary>
    public static IReadOnlyList<BackendsChange>? Of(ServiceEndpoint before, ServiceEndpoint now)
    {
        if (before.Networks.Count != now.Networks.Count || before.Name != now.Name || before.Stack != now.Stack || !IsReachedAlike(before, now))
            return null;
        var changes = new List<BackendsChange>();
        foreach (var (old, next) in before.Networks.Zip(now.Networks))
        {
            if (old.NetworkId != next.NetworkId || old.VirtualIp != next.VirtualIp || !old.Aliases.Equals(next.Aliases) || old.Outward != next.Outward
                || !old.Slots.Equals(next.Slots) || !old.Callers.Equals(next.Callers)
                || !old.Starting.Equals(next.Starting) || old.HidesName != next.HidesName)
                return null;
            if (!old.Backends.Equals(next.Backends))
                changes.Add(Change(now.ServiceId, old, next));
        }
        return changes;
    }

    private static bool IsReachedAlike(ServiceEndpoint before, ServiceEndpoint now) => before.Ports.Equals(now.Ports) && before.InnerPorts.Equals(now.InnerPorts) && before.Http.Equals(now.Http)
        && Equals(before.SleepState, now.SleepState) && Equals(before.Sleep, now.Sleep)
        && before.StopCause == now.StopCause && before.KeepsFiles == now.KeepsFiles
        && before.ParentHosts.Equals(now.ParentHosts) && before.ReplacementMs == now.ReplacementMs
        && before.NodeAddresses.Equals(now.NodeAddresses)
        && (before.DnsRoundRobin, before.PreferLocal, before.Sticky, before.Guarded, before.CanaryPercent)
            == (now.DnsRoundRobin, now.PreferLocal, now.Sticky, now.Guarded, now.CanaryPercent);

    private static BackendsChange Change(string serviceId, EndpointNetwork before, EndpointNetwork now)
    {
        var (known, kept) = (before.Backends.ToDictionary(b => b.ReplicaId), now.Backends.Select(b => b.ReplicaId).ToHashSet());
        return new()
        {
            ServiceId = serviceId,
            NetworkId = now.NetworkId,
            Put = { now.Backends.Where(b => !b.Equals(known.GetValueOrDefault(b.ReplicaId))) },
            Remove = { known.Keys.Where(id => !kept.Contains(id)) },
        };
    }
}
