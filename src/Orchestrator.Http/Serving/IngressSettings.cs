using System.Globalization;
using System.Net;
using Orchestrator.Units;

namespace Orchestrator.Http.Serving;

/// <summary>The settings for the HTTP routes of a node. Users write them as <c>NAME=VALUE</c>.</summary>
public sealed record IngressSettings
{
    private const long MemoryLeast = 64 << 20;

    // The whole shutdown must fit into the time that the unit of systemd allows.
    private const long MaxLeaveMs = 90_000;

    private static readonly Dictionary<string, (string Expected, Func<string, IngressSettings, IngressSettings?> Apply)> s_all = new(StringComparer.Ordinal)
    {
        ["max-connections"] = ("a number from 10 to 1000000", (text, s) => Number(text, 10, 1_000_000) is { } n ? s.With(h => h with { ConnectionsMax = n }) : null),
        ["max-url"] = ("1K to 1M", (text, s) => Size(text, 1 << 10, 1 << 20) is { } n ? s.With(h => h with { TargetMax = (int)n }) : null),
        ["max-headers"] = ("4K to 4M", (text, s) => Size(text, 4 << 10, 4 << 20) is { } n ? s.With(h => h with { HeadMax = (int)n }) : null),
        ["header-timeout"] = ("1s to 1h", (text, s) => Time(text) is { } t ? s.With(h => h with { HeadTimeout = t }) : null),
        ["idle-timeout"] = ("1s to 1h", (text, s) => Time(text) is { } t ? s.With(h => h with { IdleTimeout = t }) : null),
        ["stall-timeout"] = ("1s to 1h", (text, s) => Time(text) is { } t ? s.With(h => h with { StallTimeout = t }) : null),
        ["end-timeout"] = ("1s to 1h", (text, s) => Time(text) is { } t ? s.With(h => h with { EndTimeout = t }) : null),
        ["leave-after"] = ("0s to 90s", (text, s) => Duration.TryParse(text, out var ms) && ms is >= 0 and <= MaxLeaveMs
            ? s with { LeaveAfter = TimeSpan.FromMilliseconds(ms) } : null),
        ["trusted-proxies"] = ("addresses or networks such as 10.0.0.0/8, with commas between them",
            (text, s) => Networks(text) is { } n ? s.With(h => h with { TrustedProxies = n }) : null),
        ["proxy-protocol"] = ("on or off", (text, s) => text is "on" or "off" ? s.With(h => h with { ProxyProtocol = text == "on" }) : null),
        ["memory"] = ("64M or more", (text, s) => Size(text, MemoryLeast, long.MaxValue) is { } n ? s with { MemoryBytes = n } : null),
    };

    public static string Names => string.Join(", ", s_all.Keys);

    public HttpSettings Http { get; private init; } = new();

    /// <summary>
    /// The memory limit of the process that serves HTTP routes. If it needs more, it is killed and started again.
    /// </summary>
    public long MemoryBytes { get; private init; } = 1L << 30;

    /// <summary>The time for which a shutdown serves on, so that a load balancer can notice it.</summary>
    public TimeSpan LeaveAfter { get; private init; } = TimeSpan.FromSeconds(45);

    /// <exception cref="FormatException">A setting is invalid. The message contains its name, its value, and the
    /// accepted values.</exception>
    public static IngressSettings Parse(IEnumerable<string> all)
    {
        var settings = new IngressSettings();
        foreach (var text in all)
        {
            if (text.Split('=', 2) is not [var name, var value] || !s_all.TryGetValue(name, out var known))
                throw new FormatException($"{text}: expected NAME=VALUE, where NAME is one of {Names}");
            settings = known.Apply(value, settings) ?? throw new FormatException($"{name}={value}: expected {known.Expected}");
        }
        return settings.Http is { ProxyProtocol: true, TrustedProxies.Count: 0 }
            ? throw new FormatException(
                "proxy-protocol=on also needs trusted-proxies, the addresses of the proxies that may name the real "
                + "client; add it")
            : settings;
    }

    private IngressSettings With(Func<HttpSettings, HttpSettings> change) => this with { Http = change(Http) };

    private static int? Number(string text, int least, int most) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most ? number : null;

    private static long? Size(string text, long least, long most) =>
        ByteSize.TryParse(text, out var bytes) && bytes >= least && bytes <= most ? bytes : null;

    private static TimeSpan? Time(string text) =>
        Duration.TryParse(text, out var ms) && ms is >= 1000 and <= 3_600_000 ? TimeSpan.FromMilliseconds(ms) : null;

    private static IPNetwork[]? Networks(string text)
    {
        var all = new List<IPNetwork>();
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
            if (IPNetwork.TryParse(part, out var network))
                all.Add(network);
            else if (IPAddress.TryParse(part, out var address))
                all.Add(new IPNetwork(address, address.GetAddressBytes().Length * 8));
            else
                return null;
        return [.. all];
    }
}
