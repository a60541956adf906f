using System.Buffers;

namespace Orchestrator.Engine.Logs;

/// <summary>Joins the parts into which the log file splits long lines. The parts of stdout and stderr are joined
/// separately, because they may be mixed in the file.</summary>
internal sealed class LogLines(long sinceNs, int longestLine)
{
    private readonly ArrayBufferWriter<byte>[] _parts = [new(256), new(256)];
    private readonly long[] _times = new long[2];
    private int _skip;

    /// <summary>Sets how many complete lines are skipped before the first one is returned. A reader that wants only the
    /// last lines skips those before them.</summary>
    public void Skip(int lines) => _skip = lines;

    /// <summary>Returns long lines of which only the first parts were written, because the program or the machine
    /// stopped. Call this at the end of the log.</summary>
    public IEnumerable<LogEntry> TakeRest()
    {
        for (var stream = 0; stream < _parts.Length; stream++)
            if (_parts[stream].WrittenCount > 0)
                yield return Take(stream);
    }

    /// <returns>True if the line completes an entry that the reader wants. False for a part of a longer line, and for
    /// an entry that is skipped or too old.</returns>
    public bool Add(ReadOnlySpan<byte> line, out LogEntry entry)
    {
        entry = default;
        if (!CriLine.TryParse(line, out var parsed))
            return false;
        var stream = parsed.Stderr ? 1 : 0;
        if (_parts[stream].WrittenCount == 0)
            _times[stream] = parsed.TimeNs;
        _parts[stream].Write(parsed.Text);
        if (parsed.Partial && _parts[stream].WrittenCount < longestLine)
            return false;
        var isWanted = _skip == 0 && _times[stream] >= sinceNs;
        _skip = Math.Max(0, _skip - 1);
        if (isWanted)
            entry = Take(stream);
        _parts[stream].ResetWrittenCount();
        return isWanted;
    }

    private LogEntry Take(int stream)
    {
        var entry = new LogEntry(_times[stream], stream == 1, _parts[stream].WrittenSpan.ToArray());
        _parts[stream].ResetWrittenCount();
        return entry;
    }
}
