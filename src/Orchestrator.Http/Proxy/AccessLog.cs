using Microsoft.Extensions.Logging;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// A log file with a line for each HTTP request. A full file is renamed to FILE.1 and replaces the earlier file with
/// that name. Requests never wait for the disk. If it is too slow, lines are lost.
/// </summary>
public sealed class AccessLog : IAsyncDisposable
{
    private const int PendingMax = 8 << 20;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _hasLines = new(0, 1);
    private readonly CancellationTokenSource _stop = new();
    private readonly string _path;
    private readonly long _bytesMax;
    private readonly ILogger _logger;
    private readonly Task _writing;
    private ByteWriter _filling = new(), _spare = new();

    public AccessLog(string path, ILogger logger, long bytesMax = 32 << 20)
    {
        (_path, _logger, _bytesMax) = (path, logger, bytesMax);
        _writing = WriteAsync(_stop.Token);
    }

    /// <param name="line">The line, including its line break.</param>
    public void Write(ReadOnlySpan<byte> line)
    {
        lock (_lock)
        {
            if (_filling.Length + line.Length > PendingMax)
                return;
            _filling.Write(line);
            if (_hasLines.CurrentCount == 0)
                _hasLines.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing;
        _hasLines.Dispose();
        _stop.Dispose();
    }

    private async Task WriteAsync(CancellationToken stop)
    {
        await Task.Yield();
        while (!stop.IsCancellationRequested)
        {
            await _hasLines.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            WriteLines();
            // Wait a moment, so that lines of several requests are written together.
            await Task.Delay(s_pause, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        WriteLines();
    }

    private void WriteLines()
    {
        var lines = _filling;
        lock (_lock)
            (_filling, _spare) = (_spare, lines);
        try
        {
            if (lines.Length > 0)
                Append(lines.Written.Span);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _logger.LogError("{Path}: {Message}", _path, e.Message);
        }
        lines.Release();
    }

    // Open the file each time. If a program such as logrotate has moved or removed it, a new file is made.
    private void Append(ReadOnlySpan<byte> lines)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        while (!lines.IsEmpty)
        {
            using var file = new FileStream(_path, FileMode.Append, FileAccess.Write,
                FileShare.ReadWrite | FileShare.Delete, 0);
            var part = Part(lines, _bytesMax - file.Position);
            file.Write(part);
            lines = lines[part.Length..];
            if (file.Position >= _bytesMax)
                File.Move(_path, _path + ".1", overwrite: true);
        }
    }

    /// <summary>
    /// Returns the lines that still go into the current file before it is full. A line is never split, so the last one
    /// may exceed the limit.
    /// </summary>
    private static ReadOnlySpan<byte> Part(ReadOnlySpan<byte> lines, long room)
    {
        if (lines.Length <= room)
            return lines;
        var from = (int)Math.Max(0, room - 1);
        return lines[..(from + lines[from..].IndexOf((byte)'\n') + 1)];
    }
}
