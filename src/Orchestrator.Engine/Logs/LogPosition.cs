namespace Orchestrator.Engine.Logs;

/// <summary>The position of a reader in a rotated log. It first reads the given files, and then each new file that a
/// rotation creates.</summary>
/// <param name="path">Null if the reader ends with the given files.</param>
internal sealed class LogPosition(string? path, Queue<LogFile> files) : IDisposable
{
    private LogFile? _file;
    private bool _isOvertaken;

    public bool TryRead(LogLines lines, out LogEntry entry)
    {
        while (true)
        {
            if (TryReadFile(lines, out entry))
                return true;
            // A rotated file gets no more lines, but it may have got some just before this check. So the reader looks
            // once more before it moves to the next file.
            var rotation = path is null ? null : _file?.Rotation(path);
            if (TryReadFile(lines, out entry))
                return true;
            if (!Advance(rotation))
                return false;
        }
    }

    public void Dispose()
    {
        _file?.Dispose();
        foreach (var file in files)
            file.Dispose();
    }

    private bool TryReadFile(LogLines lines, out LogEntry entry)
    {
        while (_file is not null && _file.TryReadLine(out var line))
            if (lines.Add(line, out entry))
            {
                (entry, _isOvertaken) = (entry with { FollowsGap = _isOvertaken }, false);
                return true;
            }
        entry = default;
        return false;
    }

    private bool Advance(int? rotation)
    {
        if (_file is not null && files.Count == 0 && rotation == 0)
            return false;
        var next = files.Count > 0 ? files.Dequeue() : path is null ? null : OpenAfter(path, rotation);
        if (next is null)
            return false;
        _file?.Dispose();
        _file = next;
        return true;
    }

    private LogFile? OpenAfter(string path, int? rotation)
    {
        if (_file is null)
            return LogFile.Open(path);
        if (rotation is not { } known)
            return Oldest(path);
        // Open the next newer file that exists. After a rotation, the current file does not exist until the next line
        // is written.
        LogFile? next = null;
        for (var younger = known - 1; next is null && younger >= 0; younger--)
            next = LogFile.Open(LogFile.NameOf(path, younger));
        if (next is null || _file.Rotation(path) == known)
            return next;
        // The files were rotated again while the next one was being opened. The opened file may be a later one, and its
        // lines would come too early. Let the caller try again later.
        next.Dispose();
        return null;
    }

    private LogFile? Oldest(string path)
    {
        var rotation = 0;
        while (File.Exists(LogFile.NameOf(path, rotation + 1)))
            rotation++;
        _isOvertaken |= rotation > 0;
        return LogFile.Open(LogFile.NameOf(path, rotation));
    }
}
