using System.Buffers.Text;

namespace Orchestrator.Engine.Logs;

/// <summary>A line of a container's log, without the line end. The time is in Unix nanoseconds.</summary>
public readonly record struct LogEntry(long TimeNs, bool Stderr, ReadOnlyMemory<byte> Text)
{
    /// <summary>True if rotations have overtaken the reader, so that lines before this one may be missing.</summary>
    public bool FollowsGap { get; init; }
}

/// <summary>Selects the lines to read from a container's log.</summary>
/// <param name="Tail">The number of lines to read from the end of the log, or -1 for all lines.</param>
/// <param name="SinceNs">Skips lines before this time, in Unix nanoseconds.</param>
/// <param name="Follow">If true, new lines are returned as they are written, until the container has ended.</param>
public sealed record LogQuery(int Tail = -1, long SinceNs = 0, bool Follow = false)
{
    /// <summary>Skips lines after this time, in Unix nanoseconds, and stops following the log then. 0 means no
    /// limit.</summary>
    public long UntilNs { get; init; }
}

/// <summary>A line of a log file in the format of Kubernetes' container runtime interface (CRI):
/// <c>2016-10-06T00:17:09.669794202Z stdout P text</c>.</summary>
internal readonly ref struct CriLine
{
    public long TimeNs { get; private init; }
    public bool Stderr { get; private init; }

    /// <summary>True if the program's line was too long for one entry. It continues in the next entry of the same
    /// stream (stdout or stderr).</summary>
    public bool Partial { get; private init; }

    public ReadOnlySpan<byte> Text { get; private init; }

    /// <summary>Returns false if the line has another format, for example because a crash cut it off.</summary>
    public static bool TryParse(ReadOnlySpan<byte> line, out CriLine parsed)
    {
        parsed = default;
        var time = line.IndexOf((byte)' ');
        if (time < 0 || !TryParseTime(line[..time], out var timeNs))
            return false;
        var rest = line[(time + 1)..];
        var stderr = rest.StartsWith("stderr "u8);
        if (!stderr && !rest.StartsWith("stdout "u8))
            return false;
        rest = rest[7..];
        if (rest.Length < 1 || rest[0] is not ((byte)'F' or (byte)'P') || (rest.Length > 1 && rest[1] != (byte)' '))
            return false;
        parsed = new CriLine { TimeNs = timeNs, Stderr = stderr, Partial = rest[0] == (byte)'P', Text = rest.Length > 2 ? rest[2..] : [] };
        return true;
    }

    private static bool TryParseTime(ReadOnlySpan<byte> text, out long timeNs)
    {
        timeNs = 0;
        const int seconds = 19;
        if (text.Length <= seconds || !TryParseSeconds(text[..seconds], out var time))
            return false;
        var (nanoseconds, length) = Fraction(text[seconds..]);
        if (!TryParseOffset(text[(seconds + length)..], out var offset))
            return false;
        timeNs = (time - DateTime.UnixEpoch - offset).Ticks * TimeSpan.NanosecondsPerTick + nanoseconds;
        return true;
    }

    private static bool TryParseSeconds(ReadOnlySpan<byte> text, out DateTime time)
    {
        // The parser for the round-trip format is many times faster than that for patterns, but needs seven digits.
        var fraction = ".0000000"u8;
        Span<byte> whole = stackalloc byte[text.Length + fraction.Length];
        text.CopyTo(whole);
        fraction.CopyTo(whole[text.Length..]);
        return Utf8Parser.TryParse(whole, out time, out _, 'O');
    }

    private static (long Nanoseconds, int Length) Fraction(ReadOnlySpan<byte> text)
    {
        if (text.IsEmpty || text[0] != (byte)'.')
            return (0, 0);
        long value = 0, unit = 1_000_000_000;
        var i = 1;
        for (; i < text.Length && text[i] is >= (byte)'0' and <= (byte)'9'; i++)
        {
            unit /= 10;
            value += (text[i] - '0') * unit;
        }
        return (value, i);
    }

    private static bool TryParseOffset(ReadOnlySpan<byte> text, out TimeSpan offset)
    {
        offset = default;
        if (text.SequenceEqual("Z"u8))
            return true;
        if (text.Length != 6 || text[0] is not ((byte)'+' or (byte)'-'))
            return false;
        if (!Utf8Parser.TryParse(text[1..3], out int hours, out _) || !Utf8Parser.TryParse(text[4..6], out int minutes, out _))
            return false;
        offset = new TimeSpan(hours, minutes, 0) * (text[0] == (byte)'-' ? -1 : 1);
        return true;
    }
}
