using System.Diagnostics;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Threading.Channels;
using Orchestrator.Units;

namespace Orchestrator.Engine.Logs;

/// <summary>Holds the lines for one receiver until it takes them. Lines that find the queue full are lost, and counted.
/// </summary>
internal sealed class LogQueue : IDisposable
{
    // A line costs this much memory beside its text.
    private const int LineBytes = 96, BatchLines = 512;

    private static readonly Backoff Waits = new Backoff(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3));
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(30), RememberedTime = TimeSpan.FromHours(1);
    private static readonly TimeSpan SavePeriod = TimeSpan.FromSeconds(1);

    private readonly Channel<ForwardedLine> _lines = Channel.CreateUnbounded<ForwardedLine>();
    private readonly CancellationTokenSource _stop = new CancellationTokenSource();
    private readonly HashSet<ForwardedLog> _unsaved = [];
    private readonly LogReceiver _receiver;
    private readonly Action<long> _lost;
    private long _freeBytes, _lostLines, _lostAt, _savedAt;
    private volatile Failure? _failure;

    public LogQueue(LogReceiver receiver, long bytes, Action<long> lost)
    {
        (_receiver, _freeBytes, _lost) = (receiver, bytes, lost);
        Sending = Task.Run(SendAsync);
    }

    public Task Sending { get; }

    public string? Trouble => (_failure is { } failure && Stopwatch.GetElapsedTime(failure.Since) > QuietTime
        ? failure.Reason : null, _lostLines > 0 && Stopwatch.GetElapsedTime(_lostAt) < RememberedTime) switch
    {
        (null, false) => null,
        (null, true) => $"the log driver has lost {_lostLines} lines for {_receiver}; `orc logs` may still have them",
        (var reason, _) => $"the log driver cannot send to {_receiver}: {reason}; {_lostLines} lines are lost so far",
    };

    public void Add(ForwardedLine line)
    {
        // Nobody knows how many lines a rotation has removed before they were read.
        if (line.Entry.FollowsGap)
            CountLost(1);
        if (Interlocked.Add(ref _freeBytes, -SizeOf(line)) >= 0 && _lines.Writer.TryWrite(line))
            return;
        Interlocked.Add(ref _freeBytes, SizeOf(line));
        CountLost(1);
    }

    public void CountLost(long lines)
    {
        Interlocked.Add(ref _lostLines, lines);
        _lostAt = Stopwatch.GetTimestamp();
        _lost(lines);
    }

    /// <summary>Sends the lines that wait, and takes no more.</summary>
    public Task EndAsync()
    {
        _lines.Writer.TryComplete();
        return Sending;
    }

    public void Dispose() => _stop.Cancel();

    private static long SizeOf(ForwardedLine line) => LineBytes + line.Entry.Text.Length;

    private async Task SendAsync()
    {
        using var link = new LogLink(_receiver);
        var batch = new List<ForwardedLine>();
        while (await _lines.Reader.WaitToReadAsync(CancellationToken.None) && !_stop.IsCancellationRequested)
        {
            batch.Clear();
            while (batch.Count < (link.IsStream ? BatchLines : 1) && _lines.Reader.TryRead(out var line))
                batch.Add(line);
            if (!await DeliverAsync(link, batch))
                break;
            foreach (var line in batch)
            {
                Interlocked.Add(ref _freeBytes, SizeOf(line));
                line.Log.NoteSent(line.Place);
                _unsaved.Add(line.Log);
            }
            // A place is saved once in a second, and always before a pause.
            if (Stopwatch.GetElapsedTime(_savedAt) > SavePeriod || !await HasMoreSoonAsync())
                Save();
        }
        Save();
    }

    private async Task<bool> HasMoreSoonAsync()
    {
        if (_lines.Reader.TryPeek(out _))
            return true;
        var next = _lines.Reader.WaitToReadAsync(CancellationToken.None).AsTask();
        return await Task.WhenAny(next, Task.Delay(SavePeriod, CancellationToken.None)) == next;
    }

    private void Save()
    {
        foreach (var log in _unsaved)
            log.Save();
        _unsaved.Clear();
        _savedAt = Stopwatch.GetTimestamp();
    }

    private async Task<bool> DeliverAsync(LogLink link, List<ForwardedLine> batch)
    {
        for (var wait = Waits.First; !_stop.IsCancellationRequested; wait = Waits.Next(wait))
            try
            {
                await link.SendAsync(batch, _stop.Token);
                _failure = null;
                return true;
            }
            catch (Exception e) when (e is IOException or SocketException or AuthenticationException
                or CryptographicException or UnauthorizedAccessException or OperationCanceledException)
            {
                var reason = e is OperationCanceledException ? "it does not answer" : e.Message.TrimEnd('.');
                _failure = new Failure(reason, _failure?.Since ?? Stopwatch.GetTimestamp());
                link.Close();
                await Task.Delay(wait, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        return false;
    }

    private sealed record Failure(string Reason, long Since);
}
