namespace Orchestrator.Model;

/// <summary>A file need not name the ports on which other services call, so only the replicas show them.</summary>
public static class InnerPorts
{
    // The kernel chooses the ports from here on, so each start has other ones.
    private const int FirstRandomPort = 32768;

    /// <summary>Returns whether a route or a balanced port leads to the service.</summary>
    public static bool HasEntries(this ServiceSpec spec) =>
        spec.Http.Count > 0 || spec.Ports.Any(port => port is { Mode: PortMode.Ingress, Published: not 0 });

    /// <summary>Returns the ports that a caller can know.</summary>
    public static IEnumerable<int> Among(IEnumerable<int> open) => open.Where(port => port < FirstRandomPort);

    /// <summary>Returns whether anybody could miss the replica while it is replaced.</summary>
    public static bool MayBeCalled(Replica replica, ServiceSpec spec) =>
        spec.HasEntries() || Among(replica.Observed?.OpenPorts ?? []).Any();
}
