using System.IO.Compression;
using System.Text;
using Google.Protobuf;
using Orchestrator.Model.Sources;

namespace Orchestrator.Control.Sources;

/// <summary>The log of a run while it grows. A long log keeps its beginning and its end.</summary>
internal sealed class RunLog
{
    public const int StartChars = 8 << 10, EndChars = 56 << 10;
    private const int LineMost = 2000;

    private readonly Lock _lock = new Lock();
    private readonly List<string> _start = [];
    private readonly Queue<string> _end = [];
    private int _startChars, _endChars;
    private long _dropped;

    public RunLog(ByteString stored) => Add(Unpack(stored));

    public static string Unpack(ByteString stored)
    {
        using var packed = new DeflateStream(new MemoryStream(stored.ToByteArray()), CompressionMode.Decompress);
        using var reader = new StreamReader(packed, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    /// <summary>Adds lines. They lose their control characters, because programs of the repository write them.
    /// </summary>
    public void Add(string text)
    {
        lock (_lock)
            foreach (var line in text.Length == 0 ? [] : text.TrimEnd('\n').Split('\n'))
                AddLine(GitRuns.Clean(line.TrimEnd('\r'), LineMost) + "\n");
    }

    /// <summary>Returns the lines after the first <paramref name="read"/> ones, and the number of all lines.</summary>
    public (string Text, long Lines) ReadAfter(long read)
    {
        lock (_lock)
        {
            var skipped = Math.Max(0, read - _start.Count);
            var gap = skipped < _dropped ? $"[{_dropped - skipped} lines are left out]\n" : "";
            var text = string.Concat(_start.Skip((int)Math.Min(read, _start.Count))) + gap
                + string.Concat(_end.Skip((int)Math.Max(0, skipped - _dropped)));
            return (text, _start.Count + _dropped + _end.Count);
        }
    }

    public ByteString Pack()
    {
        using var bytes = new MemoryStream();
        using (var packer = new DeflateStream(bytes, CompressionLevel.Optimal, leaveOpen: true))
            packer.Write(Encoding.UTF8.GetBytes(ReadAfter(0).Text));
        return ByteString.CopyFrom(bytes.ToArray());
    }

    private void AddLine(string line)
    {
        if (_startChars < StartChars)
        {
            _start.Add(line);
            _startChars += line.Length;
            return;
        }
        _end.Enqueue(line);
        for (_endChars += line.Length; _endChars > EndChars; _dropped++)
            _endChars -= _end.Dequeue().Length;
    }
}
