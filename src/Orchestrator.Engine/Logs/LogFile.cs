using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Logs;

/// <summary>Reads one file of a rotated log line by line. The file stays open, so it can still be read after a rotation
/// has renamed or removed it.</summary>
internal sealed class LogFile : IDisposable
{
    private readonly Stream _file;
    private long _position, _length = long.MaxValue;
    private byte[] _buffer = new byte[32 * 1024];
    private int _start;
    private int _end;

    public LogFile(Stream file) => _file = file;

    private SafeFileHandle Handle => ((FileStream)_file).SafeFileHandle;

    /// <summary>Returns null if the file does not exist.</summary>
    public static LogFile? Open(string path)
    {
        try
        {
            return new LogFile(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0));
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public static string NameOf(string path, int rotation) => rotation == 0 ? path : $"{path}.{rotation.ToString(CultureInfo.InvariantCulture)}";

    public ulong Inode => FileSystem.Status(Handle).Inode;

    /// <summary>Returns how often this file was renamed by rotations. The result is 0 for the current log file, and
    /// null for a file that was removed.</summary>
    public int? Rotation(string path)
    {
        var name = Path.GetFileName(new FileInfo($"/proc/self/fd/{Handle.DangerousGetHandle()}").LinkTarget ?? "");
        var current = Path.GetFileName(path);
        if (name == current)
            return 0;
        return name.StartsWith(current + ".", StringComparison.Ordinal)
            && int.TryParse(name[(current.Length + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var rotation) ? rotation : null;
    }

    /// <summary>Reads the next line without its line end. Returns false if there is no complete line yet. The returned
    /// line is valid until the next call.</summary>
    public bool TryReadLine(out ReadOnlySpan<byte> line)
    {
        var searched = 0;
        while (true)
        {
            var length = _buffer.AsSpan(_start + searched, _end - _start - searched).IndexOf((byte)'\n');
            if (length >= 0)
            {
                line = _buffer.AsSpan(_start, searched + length);
                _start += searched + length + 1;
                return true;
            }
            searched = _end - _start;
            if (!Fill())
            {
                line = default;
                return false;
            }
        }
    }

    /// <summary>Moves to a place near the end that has more lines after it than are wanted, or else to the start. The
    /// first of them may lack its beginning.</summary>
    /// <returns>The number of complete lines after that place.</returns>
    public int SeekToLast(int wanted)
    {
        var length = Math.Min(_length, _file.Length);
        for (var window = (long)_buffer.Length; ; window *= 4)
        {
            var (place, count) = (Math.Max(0, length - window), 0);
            MoveTo(place);
            while (TryReadLine(out var line))
                if (CriLine.TryParse(line, out var parsed) && !parsed.Partial)
                    count++;
            if (place > 0 && count <= wanted)
                continue;
            MoveTo(place);
            return count;
        }
    }

    /// <summary>Hides all that is written from now on.</summary>
    public void Freeze() => _length = _file.Length;

    public void Dispose() => _file.Dispose();

    private void MoveTo(long place)
    {
        _file.Position = _position = place;
        _start = _end = 0;
        if (place > 0)
            TryReadLine(out _);
    }

    private bool Fill()
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
        }
        if (_end == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
        var read = _file.Read(_buffer, _end, (int)Math.Min(_buffer.Length - _end, _length - _position));
        (_end, _position) = (_end + read, _position + read);
        return read > 0;
    }
}
