using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Units;

namespace Orchestrator.Engine.Logs;

/// <summary>
/// Reads a container's log: the current file, and the older files <c>.1</c>, <c>.2</c> and so on. The process that
/// supervises containers (`orc-runtime keeper`) writes them and never waits for a reader.
/// </summary>
public static class LogReader
{
    // Longer lines are returned in parts of this size, so that a program that writes no line ends cannot use up the
    // memory.
    private const int LongestLine = 1024 * 1024;
    private static readonly Backoff Waits = new Backoff(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(250));

    /// <summary>Reads the lines that the query selects. When <paramref name="writerDone"/> completes, the log gets no
    /// more lines, and following it ends.</summary>
    public static async IAsyncEnumerable<LogEntry> ReadAsync(
        string path, LogQuery query, Task writerDone, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var lines = new LogLines(query.SinceNs, LongestLine);
        var files = OpenFrom(path, query, out var skip);
        lines.Skip(skip);
        using var current = new LogPosition(query.Follow ? path : null, files);
        var wait = Waits.First;
        while (true)
        {
            var done = writerDone.IsCompleted;
            while (current.TryRead(lines, out var entry))
            {
                wait = Waits.First;
                if (IsPast(query, entry.TimeNs))
                    yield break;
                yield return entry;
            }
            if (!query.Follow || done)
                break;
            if (IsPast(query, NowNs))
                yield break;
            await Task.WhenAny(writerDone, Task.Delay(wait, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
            wait = Waits.Next(wait);
        }
        foreach (var rest in lines.TakeRest())
            yield return rest;
    }

    /// <summary>Reads a log that gets no more lines, and closes its files.</summary>
    /// <param name="files">The oldest comes first. Each one may be compressed.</param>
    public static IEnumerable<LogEntry> ReadEnded(
        IEnumerable<(SafeFileHandle Handle, bool IsCompressed)> files, long sinceNs)
    {
        var lines = new LogLines(sinceNs, LongestLine);
        using var current = new LogPosition(null, new Queue<LogFile>(files.Select(Open)));
        while (current.TryRead(lines, out var entry))
            yield return entry;
        foreach (var rest in lines.TakeRest())
            yield return rest;
    }

    private static LogFile Open((SafeFileHandle Handle, bool IsCompressed) file)
    {
        var stream = new FileStream(file.Handle, FileAccess.Read, bufferSize: 0);
        return new LogFile(file.IsCompressed ? new ZstdSharp.DecompressionStream(stream, leaveOpen: false) : stream);
    }

    private static long NowNs => (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    private static bool IsPast(LogQuery query, long timeNs) => query.UntilNs > 0 && timeNs > query.UntilNs;

    /// <summary>Opens only those files that have the last lines that the query asks for, and returns them with the
    /// oldest first. <paramref name="skip"/> is the number of complete lines to skip at their beginning.</summary>
    private static Queue<LogFile> OpenFrom(string path, LogQuery query, out int skip)
    {
        var tail = query.Tail;
        var newestFirst = new List<LogFile>();
        var seen = new HashSet<ulong>();
        var counted = 0;
        for (var rotation = 0; (tail < 0 || counted < tail || rotation == 0) && LogFile.Open(LogFile.NameOf(path, rotation)) is { } file; rotation++)
        {
            // If the log is rotated during this loop, a file that is already open gets the next name. Do not read it
            // twice.
            if (!seen.Add(file.Inode))
            {
                file.Dispose();
                continue;
            }
            // A reader without an end would chase a program that writes faster than it reads.
            if (!query.Follow)
                file.Freeze();
            newestFirst.Add(file);
            counted += tail < 0 ? 0 : file.SeekToLast(tail - counted);
        }
        skip = tail < 0 ? 0 : Math.Max(0, counted - tail);
        newestFirst.Reverse();
        return new Queue<LogFile>(newestFirst);
    }
}
