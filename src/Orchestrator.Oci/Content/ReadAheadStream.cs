using System.Buffers;
using System.Collections.Concurrent;

namespace Orchestrator.Oci.Content;

/// <summary>Reads another stream on a thread of its own, some buffers ahead. It owns the other stream.</summary>
internal sealed class ReadAheadStream : ReadOnlyStream
{
    private const int BufferSize = 1 << 17, BuffersMax = 4;

    private readonly Stream _inner;
    private readonly BlockingCollection<ArraySegment<byte>> _full = new(BuffersMax);
    private readonly ConcurrentQueue<byte[]> _free = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _reading;
    private ArraySegment<byte> _current;

    public ReadAheadStream(Stream inner)
    {
        _inner = inner;
        _reading = Task.Factory.StartNew(
            ReadAll, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public override int Read(Span<byte> buffer)
    {
        if (_current.Count == 0 && !TryTakeNext())
            return 0;
        var count = Math.Min(buffer.Length, _current.Count);
        _current.AsSpan(0, count).CopyTo(buffer);
        _current = _current[count..];
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _stop.Cancel();
            Task.WaitAny(_reading);
            _inner.Dispose();
            while (_full.TryTake(out var unread))
                _free.Enqueue(unread.Array!);
            if (_current.Array is { } current)
                _free.Enqueue(current);
            foreach (var buffer in _free)
                ArrayPool<byte>.Shared.Return(buffer);
            _full.Dispose();
            _stop.Dispose();
        }
        base.Dispose(disposing);
    }

    private bool TryTakeNext()
    {
        if (_current.Array is { } used)
            _free.Enqueue(used);
        if (_full.TryTake(out _current, Timeout.Infinite))
            return true;
        // If the other stream has failed, this throws its exception.
        _reading.GetAwaiter().GetResult();
        return false;
    }

    private void ReadAll()
    {
        try
        {
            while (true)
            {
                var buffer = _free.TryDequeue(out var free) ? free : ArrayPool<byte>.Shared.Rent(BufferSize);
                var count = _inner.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
                if (count == 0)
                {
                    _free.Enqueue(buffer);
                    return;
                }
                _full.Add(new ArraySegment<byte>(buffer, 0, count), _stop.Token);
            }
        }
        finally
        {
            _full.CompleteAdding();
        }
    }
}
