using System.Globalization;
using System.Text.RegularExpressions;
using Google.Protobuf;

namespace Orchestrator.Model.History;

/// <summary>Reads the lines of a node's access log.</summary>
public static partial class AccessRecord
{
    /// <summary>The names of the logs. Each one becomes NAME.1 when it is full.</summary>
    public const string AllFile = "access.log", FailuresFile = "failures.log";

    private const string Quoted = """(?:[^"\\]|\\.)*""";

    /// <summary>Returns the id of the line's service. It costs much less than <see cref="Parse"/>.</summary>
    public static ReadOnlySpan<byte> FindService(ReadOnlySpan<byte> line)
    {
        for (var later = 0; later < 2; later++)
            line = line[..Math.Max(0, line.LastIndexOf((byte)' '))];
        return line[(line.LastIndexOf((byte)' ') + 1)..];
    }

    /// <summary>Returns null if the line is damaged. Its time is the second in which the response has ended.</summary>
    public static LogLine? Parse(string line, string node)
    {
        if (Fields().Match(line) is not { Success: true, Groups: var fields } || !DateTimeOffset.TryParseExact(
            fields["time"].ValueSpan, "dd/MMM/yyyy:HH:mm:ss zzz", CultureInfo.InvariantCulture, default, out var time))
            return null;
        long Number(string name) => long.Parse(fields[name].ValueSpan, CultureInfo.InvariantCulture);
        var request = new LoggedRequest
        {
            Status = (int)Number("status"), DurationMs = Number("seconds") * 1000 + Number("ms"),
            Method = fields["method"].Value, Host = fields["host"].Value, Target = fields["target"].Value,
            Client = fields["client"].Value, Node = node, Replica = fields["replica"].Value,
            SentBytes = Number("sent"), UserAgent = fields["agent"].Value,
        };
        return new LogLine
        {
            ReplicaName = fields["service"].Value, TimeNs = time.ToUnixTimeSeconds() * 1_000_000_000, Request = request,
            Text = ByteString.CopyFromUtf8(Describe(request)),
        };
    }

    public static bool IsStatusPattern(string text) => StatusPattern().IsMatch(text);

    /// <param name="patterns">Texts such as "404" or "5xx". An empty list means all.</param>
    public static bool HasStatus(this LoggedRequest request, IReadOnlyCollection<string> patterns) =>
        patterns.Count == 0 || patterns.Any(pattern =>
            pattern.Zip($"{request.Status}").All(digit => digit.First == 'x' || digit.First == digit.Second));

    private static string Describe(LoggedRequest request) =>
        $"{request.Status} {request.DurationMs}ms {request.Method} {request.Host}{request.Target} from {request.Client}"
        + $" via {request.Node}{(request.Replica.Length > 0 ? $" to {request.Replica}" : "")}";

    // Only printable ASCII is accepted, because the writer of the log is not trusted with the terminals of its readers.
    [GeneratedRegex(
        $$"""^(?=[ -~]*\z)(?<client>\S+) - - \[(?<time>[^\]]+)\] "(?<method>\S+) (?<target>\S+) HTTP/[0-9.]+" """
        + $$"""(?<status>[0-9]{3}) (?<sent>[0-9]{1,18}) "{{Quoted}}" "(?<agent>{{Quoted}})" (?<host>\S+) """
        + """(?<service>\S+) (?:-|(?<replica>\S+)) (?<seconds>[0-9]{1,9})\.(?<ms>[0-9]{3})\z""")]
    private static partial Regex Fields();

    [GeneratedRegex(@"^[1-9][0-9x]{2}\z")]
    private static partial Regex StatusPattern();
}
