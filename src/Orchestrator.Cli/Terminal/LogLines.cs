using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Terminal;

/// <summary>Writes the log lines of containers unchanged. Lines that a container wrote to stderr go to the stderr of
/// this program, and all others to its stdout.</summary>
internal sealed class LogLines(Session session, bool timestamps, bool prefix)
{
    private const long NanosecondsOfMillisecond = 1_000_000;

    private readonly Dictionary<string, WrittenLines> _written = [];
    private Channel<bool> _turn = Channel.CreateBounded<bool>(1);
    private readonly ArrayBufferWriter<byte> _waiting = new ArrayBufferWriter<byte>();
    private Stream _target = Stream.Null;
    private int _width;
    private bool _silent;

    /// <summary>Later lines are left out, unless it is 0.</summary>
    public long UntilMs { get; init; }

    /// <summary>True if each line becomes a JSON object on the standard output.</summary>
    public bool AsJson { get; init; }

    /// <summary>True if the lines of both streams go to the standard output, as with Docker Compose.</summary>
    public bool JoinsStreams { get; init; }

    public bool AnySourceFailed { get; private set; }

    public bool HasGap { get; private set; }

    /// <summary>The time of the newest line. If the stream breaks, the log is read again from this time on.</summary>
    public long LatestMs => _written.Values.Select(w => w.LastNs).DefaultIfEmpty().Max() / NanosecondsOfMillisecond;

    public Dictionary<string, long> LastMsByReplica =>
        _written.ToDictionary(each => each.Key, each => each.Value.LastNs / NanosecondsOfMillisecond);

    /// <summary>Prepares for reading the log again after the connection to the server broke. Lines that were already
    /// shown are then not repeated. The first call also tells the user that the log is interrupted.</summary>
    public void Reopen(string reason)
    {
        if (!_silent)
            session.Error.WriteLine(
                $"orc: no server can be reached; the log goes on when one answers again ({Text.OneLine(reason)})");
        _silent = true;
        Rewind();
    }

    /// <summary>Prepares for reading the log again, so that the lines which were shown are left out.</summary>
    public void Rewind()
    {
        foreach (var written in _written.Values)
            written.Again();
    }

    /// <summary>Makes room for the names of these services' replicas, so that the first lines are aligned, too.
    /// </summary>
    public void Align(IEnumerable<string> services) =>
        _width = services.Max(service => $"{service.Split('/')[^1]}.1".Length);

    /// <summary>Returns a writer for another log that arrives at the same time.</summary>
    public LogLines CreateSibling() => new LogLines(session, timestamps, prefix)
    {
        UntilMs = UntilMs, AsJson = AsJson, JoinsStreams = JoinsStreams, _width = _width, _turn = _turn,
    };

    /// <summary>Returns the request with the settings for a reader of this kind.</summary>
    public LogsRequest Complete(LogsRequest request) => new LogsRequest(request) { Batches = true, UntilMs = UntilMs };

    public async Task WriteAsync(IEnumerable<LogLine> lines, CancellationToken cancellation)
    {
        await _turn.Writer.WriteAsync(true, cancellation);
        try
        {
            foreach (var line in lines.Where(IsShown))
            {
                var isError = line.Stderr && !AsJson && !JoinsStreams;
                var target = isError ? session.Streams.RawError : session.Streams.RawOut;
                if (target != _target || line.FollowsGap || line.Error.Length > 0)
                    await FlushAsync(cancellation);
                _target = target;
                Add(line);
            }
            await FlushAsync(cancellation);
        }
        finally
        {
            _turn.Reader.TryRead(out _);
        }
    }

    private bool IsShown(LogLine line)
    {
        if (line.Error.Length > 0)
            return true;
        if (!_written.TryGetValue(line.ReplicaId, out var written))
            _written[line.ReplicaId] = written = new WrittenLines();
        return written.IsNew(line.TimeNs) && (UntilMs == 0 || line.TimeNs / NanosecondsOfMillisecond <= UntilMs);
    }

    private void Add(LogLine line)
    {
        if (line.Error.Length > 0)
        {
            AnySourceFailed = true;
            session.Error.WriteLine($"orc: {line.ReplicaName}: {Text.OneLine(line.Error)}");
            return;
        }
        _silent = false;
        HasGap |= line.FollowsGap;
        if (line.FollowsGap)
            session.Error.WriteLine($"orc: {line.ReplicaName}: lines may be missing here, because the log was rotated");
        if (AsJson)
            _waiting.Write(Json(line));
        else
            AddText(line);
    }

    private void AddText(LogLine line)
    {
        _width = Math.Max(_width, line.ReplicaName.Length);
        var head = (prefix ? $"{line.ReplicaName.PadRight(_width)} | " : "") + (timestamps ? Time(line) + " " : "");
        Encoding.UTF8.GetBytes(head, _waiting);
        _waiting.Write(line.Text.Span);
        _waiting.Write("\n"u8);
    }

    private async Task FlushAsync(CancellationToken cancellation)
    {
        if (_waiting.WrittenCount == 0)
            return;
        var bytes = _waiting.WrittenMemory;
        // A write that is cancelled must not be repeated with the next lines.
        _waiting.ResetWrittenCount();
        await _target.WriteAsync(bytes, cancellation);
        await _target.FlushAsync(cancellation);
    }

    private static byte[] Json(LogLine line)
    {
        var json = new JsonObject
        {
            ["replicaId"] = line.ReplicaId, ["replicaName"] = line.ReplicaName, ["time"] = Time(line),
            ["stderr"] = line.Stderr, ["text"] = line.Text.ToStringUtf8(),
        };
        if (line.Request is { } request)
            json["request"] = JsonOutput.Of(request);
        return Encoding.UTF8.GetBytes(JsonOutput.Line(json));
    }

    // The access log has only whole seconds.
    private static string Time(LogLine line) => DateTime.UnixEpoch.AddTicks(line.TimeNs / 100).ToString(
        line.Request is null ? "yyyy-MM-ddTHH:mm:ss.fffffffZ" : "yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
}
