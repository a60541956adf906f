using System.Text.RegularExpressions;

namespace Orchestrator.Model.Specs;

/// <summary>Checks and reads the options of the log drivers that send lines on. They have Docker's names.</summary>
public static partial class LogDrivers
{
    public const string Syslog = "syslog", Journald = "journald";
    public const string Address = "syslog-address", Facility = "syslog-facility", Format = "syslog-format";
    public const string Authority = "syslog-tls-ca-cert", SkipsCheck = "syslog-tls-skip-verify", Tag = "tag";

    private const int MaxValueLength = 200;

    // The place of a name is the number of its facility.
    private static readonly string[] Facilities =
    [
        "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp",
        "", "", "", "", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
    ];

    public static IReadOnlyList<string> Keys { get; } = [Address, Facility, Format, Authority, SkipsCheck, Tag];

    public static bool Sends(string driver) => driver is Syslog or Journald;

    public static string ExplainUnknown(string driver) =>
        $"the log driver \"{driver}\" is not supported; write json-file, local, none, syslog or journald; "
        + "docs/recipes/telemetry.md shows how a collector sends logs to other systems";

    public static bool HasOption(string driver, string key) =>
        driver == Syslog ? Keys.Contains(key) : driver == Journald && key == Tag;

    /// <summary>Returns what the option expects, or null if the value is good.</summary>
    public static string? FindExpected(string key, string value) => key switch
    {
        _ when value.Length > MaxValueLength => $"up to {MaxValueLength} characters",
        _ when value.Any(char.IsControl) => "one line of text",
        Address when ParseAddress(value) is null =>
            "an address such as tcp://HOST:514, udp://HOST, tcp+tls://HOST:6514 or unixgram:///dev/log",
        Facility when ParseFacility(value) < 0 => "a facility such as daemon, user or local0",
        Format when value is not ("rfc3164" or "rfc5424" or "rfc5424micro") => "rfc5424 or rfc3164",
        Authority when !value.StartsWith('/') => "the absolute path of a file on the nodes",
        SkipsCheck when value is not ("true" or "false") => "true or false",
        Tag when ExpandTag(value, "", "", "").Contains("{{", StringComparison.Ordinal) =>
            "a text whose placeholders are {{.Name}}, {{.ID}}, {{.FullID}}, {{.ImageName}} or {{.DaemonName}}",
        _ => null,
    };

    public static IEnumerable<string> Errors(LogOptions? log) => log is null or { Driver: "" } ? []
        : !Sends(log.Driver) ? [ExplainUnknown(log.Driver)]
        : from option in log.DriverOptions.OrderBy(option => option.Key, StringComparer.Ordinal)
          let expected = FindExpected(option.Key, option.Value)
          where expected is not null || !HasOption(log.Driver, option.Key)
          select expected is null ? $"the log driver {log.Driver} has no option {option.Key}"
              : $"the log option {option.Key} must be {expected}";

    /// <summary>Returns the receiver, with its port. A socket of the node has a path in place of a host.</summary>
    public static Uri? FindReceiver(LogOptions log) => log.Driver == Journald
        ? new Uri("journald:///run/systemd/journal/socket") : ParseAddress(log.Option(Address, "unixgram:///dev/log"));

    public static int ParseFacility(string name) => name.Length == 0 ? -1 : Array.IndexOf(Facilities, name);

    public static string Option(this LogOptions log, string key, string usual = "") =>
        log.DriverOptions.GetValueOrDefault(key) is { Length: > 0 } value ? value : usual;

    public static string ExpandTag(string tag, string name, string id, string image) =>
        Placeholder().Replace(tag, match => match.Groups[1].Value switch
        {
            "Name" => name,
            "ID" => id[..Math.Min(id.Length, 12)],
            "FullID" => id,
            "ImageName" => image,
            "DaemonName" => "orchestrator",
            _ => match.Value,
        });

    private static Uri? ParseAddress(string text) => !Uri.TryCreate(text, UriKind.Absolute, out var uri) ? null
        : uri switch
        {
            { UserInfo.Length: > 0 } or { Query.Length: > 0 } or { Port: 0 } => null,
            { Scheme: "unix" or "unixgram", Host: "", LocalPath.Length: > 1 and < 108 } => uri,
            { Scheme: "udp" or "tcp" or "tcp+tls", Host.Length: > 0, LocalPath: "/" } =>
                uri.Port > 0 ? uri : new UriBuilder(uri) { Port = uri.Scheme == "tcp+tls" ? 6514 : 514 }.Uri,
            _ => null,
        };

    [GeneratedRegex(@"\{\{ *\.(\w+) *\}\}")]
    private static partial Regex Placeholder();
}
