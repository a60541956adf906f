namespace Orchestrator.Model.History;

/// <summary>The names under which metrics are kept. Replicas count by their slots, and runs by their jobs, so that a
/// chart continues after a restart.</summary>
public static class Subjects
{
    public const int Metrics = (int)Metric.OomKills + 1;

    public static string Of(Node node) => $"node:{node.Hostname}";

    public static string Of(Replica replica) => $"replica:{JobOf(replica.ServiceId)}.{replica.Slot}";

    public static string Of(RouteCounters route) => $"route:{route.Service} {route.Route}";

    public static string OfService(string id) => $"service:{JobOf(id)}";

    public static string JobOf(string serviceId) => serviceId.Split('@')[0];

    /// <summary>Returns an empty text for a node.</summary>
    public static string StackOf(string subject) =>
        subject.Split(':', 2) is ["service" or "replica" or "route", var name] ? ServiceIds.StackOf(name) : "";
}
