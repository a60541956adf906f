using System.Globalization;
using Orchestrator.Model;
using Orchestrator.Model.Validation;

namespace Orchestrator.Display;

/// <summary>Formats values for users.</summary>
public static class Text
{
    private const int ShortIdLength = 12, ShortMessageLength = 40;

    /// <summary>Replaces line breaks and control characters, because they could fake table rows or move the cursor of
    /// the terminal.</summary>
    public static string OneLine(string text) =>
        text.AsSpan().IndexOfAnyInRange('\0', '\u001f') < 0 && !text.Contains('\u007f', StringComparison.Ordinal)
            ? text
            : string.Concat(text.Trim().Select(c => char.IsControl(c) ? ' ' : c));

    /// <summary>Returns text such as "12 s", "3 m", "5 h" or "2 d", or an empty string if the time is 0.</summary>
    /// <param name="sinceMs">Unix time in milliseconds.</param>
    /// <param name="clock">The clock, or null for that of this machine.</param>
    public static string Age(long sinceMs, TimeProvider? clock = null) =>
        sinceMs == 0 ? "" : Age(TimeSpan.FromMilliseconds(Math.Max(0, NowMs(clock) - sinceMs)));

    public static string ShortId(string id) => id.Length > ShortIdLength ? id[..ShortIdLength] : id;

    /// <summary>Returns text such as "web.1".</summary>
    public static string Name(Replica replica) =>
        $"{replica.Service}.{replica.Slot.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Returns text such as "running", "starting (unhealthy)" or "running (not ready: warming up)".</summary>
    public static string State(Replica replica)
    {
        var state = replica.State().ToString().ToLowerInvariant();
        if (replica.State() == ReplicaState.Running && replica.Observed.NotReady)
            return IsShort(replica.Observed.Message)
                ? $"{state} (not ready: {replica.Observed.Message})" : $"{state} (not ready)";
        return (replica.State(), replica.Observed?.Health ?? Health.None) switch
        {
            (ReplicaState.Running, Health.None) => state,
            (ReplicaState.Running or ReplicaState.Starting, var health and not Health.None) =>
                $"{state} ({health.ToString().ToLowerInvariant()})",
            _ => state,
        };
    }

    /// <summary>Returns the message that explains the state of a replica. The agent's message comes before that of the
    /// scheduler. If the replica failed, the exit code comes first.</summary>
    public static string Reason(Replica replica)
    {
        if (replica.State() == ReplicaState.Running && replica.Observed.NotReady && IsShort(replica.Observed.Message))
            return "";
        var words = replica.Observed?.Message is { Length: > 0 } observed ? observed : replica.Message;
        var failed = replica.State() == ReplicaState.Failed;
        var ended = failed && !words.Contains("exit", StringComparison.OrdinalIgnoreCase)
            ? replica.Observed!.OomKilled ? "out of memory" : $"exit code {replica.Observed.ExitCode}"
            : "";
        return string.Join(": ", new[] { ended, words }.Where(t => t.Length > 0));
    }

    /// <summary>Returns the image without its digest.</summary>
    public static string Image(ContainerSpec? container) => container?.Image.Split('@')[0] ?? "";

    /// <summary>Returns the addresses at which clients outside the cluster reach a service.</summary>
    public static string Ports(ServiceSpec spec) => Ports(spec.Ports, spec.Http);

    public static string Ports(IEnumerable<PortSpec> ports, IEnumerable<HttpRoute> routes) =>
        string.Join(", ", [.. ports.Where(p => p.Published > 0).Select(Port), .. routes.Select(Route)]);

    internal static long NowMs(TimeProvider? clock) =>
        (clock ?? TimeProvider.System).GetUtcNow().ToUnixTimeMilliseconds();

    // Returns whether the message is short enough to be shown beside the state.
    private static bool IsShort(string message) =>
        message.Length is > 0 and <= ShortMessageLength && !message.Any(char.IsControl);

    private static string Route(HttpRoute route) =>
        $"{(route.HasTls() ? "https" : "http")}://{HttpRoutes.Name(route)}->"
        + (route.Port == 0 ? route.Options?.Redirect?.Url?.To : $"{route.Port}");

    private static string Port(PortSpec port) =>
        $"{(port.HostIp.Length > 0 ? port.HostIp + ":" : "")}{port.Published}->{port.Target}"
        + $"/{port.Protocol.ToString().ToLowerInvariant()}{(port.Mode == PortMode.Host ? " (host)" : "")}";

    private static string Age(TimeSpan age) => age switch
    {
        { TotalSeconds: < 120 } => $"{(int)age.TotalSeconds} s",
        { TotalMinutes: < 120 } => $"{(int)age.TotalMinutes} m",
        { TotalHours: < 48 } => $"{(int)age.TotalHours} h",
        _ => $"{(int)age.TotalDays} d",
    };
}
