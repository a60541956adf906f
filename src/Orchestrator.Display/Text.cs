using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Display;

/// <summary>Formats values for users.</summary>
public static partial class Text
{
    private const int ShortIdLength = 12;

    public static string OneLine(string text) => ReplicaText.OneLine(text);

    /// <summary>Returns text such as "12 s", "3 m", "5 h" or "2 d", or an empty string if the time is 0.</summary>
    /// <param name="sinceMs">Unix time in milliseconds.</param>
    /// <param name="clock">The clock, or null for that of this machine.</param>
    public static string Age(long sinceMs, TimeProvider? clock = null) =>
        sinceMs == 0 ? "" : Age(TimeSpan.FromMilliseconds(Math.Max(0, NowMs(clock) - sinceMs)));

    public static string ShortId(string id) => id.Length > ShortIdLength ? id[..ShortIdLength] : id;

    /// <summary>Cuts each digest in a text to the length of a short id.</summary>
    public static string ShortenDigests(string text) => WholeDigest().Replace(text, "$1");

    public static string Name(Replica replica) => ReplicaText.Name(replica);

    public static string State(Replica replica) => ReplicaText.State(replica);

    public static string Reason(Replica replica) => ReplicaText.Reason(replica);

    /// <summary>Returns the image without its digest.</summary>
    public static string Image(ContainerSpec? container) => container?.Image.Split('@')[0] ?? "";

    /// <summary>Returns the addresses at which clients outside the cluster reach a service.</summary>
    public static string Ports(ServiceSpec spec) => Ports(spec.Ports, spec.Http);

    public static string Ports(IEnumerable<PortSpec> ports, IEnumerable<HttpRoute> routes) =>
        string.Join(", ", [.. PortRun.Of(ports.Where(p => p.Published > 0)).Select(Port), .. routes.Select(Route)]);

    internal static long NowMs(TimeProvider? clock) =>
        (clock ?? TimeProvider.System).GetUtcNow().ToUnixTimeMilliseconds();

    private static string Route(HttpRoute route) =>
        $"{(route.HasTls() ? "https" : "http")}://{HttpRoutes.Name(route)}->"
        + (route.Port == 0 ? route.Options?.Redirect?.Url?.To : $"{route.Port}");

    private static string Port(PortRun run) =>
        $"{(run.First.HostIp.Length > 0 ? run.First.HostIp + ":" : "")}{run.Published}->{run.Targets}"
        + $"/{run.First.Protocol.ToString().ToLowerInvariant()}{(run.First.Mode == PortMode.Host ? " (host)" : "")}";

    private static string Age(TimeSpan age) => age switch
    {
        { TotalSeconds: < 120 } => $"{(int)age.TotalSeconds} s",
        { TotalMinutes: < 120 } => $"{(int)age.TotalMinutes} m",
        { TotalHours: < 48 } => $"{(int)age.TotalHours} h",
        _ => $"{(int)age.TotalDays} d",
    };

    [GeneratedRegex("(@sha256:[0-9a-f]{12})[0-9a-f]{52}")]
    private static partial Regex WholeDigest();
}
