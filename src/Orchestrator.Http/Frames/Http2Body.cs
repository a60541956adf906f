using Orchestrator.Http.Messages;
using Orchestrator.Linux;

namespace Orchestrator.Http.Frames;

/// <summary>
/// The body of an HTTP/2 request, as a stream. It contains the data that has arrived and was not read yet. After each
/// read, <paramref name="taken"/> is called with the number of bytes, so that the client is allowed to send more.
/// </summary>
internal sealed class Http2Body(Action<int> taken) : AsyncStream
{
    private readonly Lock _lock = new();
    private readonly LoopSignal _arrived = new();
    private readonly ByteWriter _bytes = new();
    private int _start;
    private bool _hasEnded, _isCut;

    /// <summary>True if the whole body has arrived and was read.</summary>
    public bool IsDone
    {
        get
        {
            lock (_lock)
                return _hasEnded && _start == _bytes.Length;
        }
    }

    /// <summary>The number of bytes that wait for a read.</summary>
    public int Buffered
    {
        get
        {
            lock (_lock)
                return _bytes.Length - _start;
        }
    }

    /// <summary>A read has waited since this <see cref="Environment.TickCount64"/>; 0 if none waits.</summary>
    public long WaitingSince { get; private set; }

    public void Begin(bool hasEnded)
    {
        lock (_lock)
        {
            _bytes.Release();
            (_start, _hasEnded, _isCut) = (0, hasEnded, false);
        }
    }

    /// <summary>Adds data that has arrived from the client.</summary>
    /// <returns>False if the body is not needed any more, so that the data was discarded.</returns>
    public bool TryAdd(ReadOnlySpan<byte> data, bool isLast)
    {
        lock (_lock)
        {
            if (_isCut)
                return false;
            // Remove the bytes that were read. Otherwise the buffer would grow without limit if the reader never reads
            // all of it.
            if (_start > _bytes.Length / 2)
            {
                _bytes.RemoveFirst(_start);
                _start = 0;
            }
            _bytes.Write(data);
            _hasEnded |= isLast;
        }
        _arrived.Set();
        return true;
    }

    /// <summary>Ends the body, and discards the data that was not read.</summary>
    /// <returns>The number of discarded bytes.</returns>
    public int Cut()
    {
        int rest;
        lock (_lock)
        {
            rest = _isCut ? 0 : _bytes.Length - _start;
            _isCut = true;
        }
        _arrived.Set();
        return rest;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (TryTake(buffer.Span) is not { } count)
            {
                WaitingSince = Environment.TickCount64;
                await _arrived.WaitAsync();
                WaitingSince = 0;
                continue;
            }
            if (count > 0)
                taken(count);
            return count;
        }
    }

    /// <summary>Copies data that has arrived into the buffer.</summary>
    /// <returns>Null if no data has arrived; 0 at the end.</returns>
    /// <exception cref="IOException">The client has broken off the request.</exception>
    private int? TryTake(Span<byte> buffer)
    {
        lock (_lock)
        {
            if (_isCut)
                throw new IOException("the client has broken off");
            var count = Math.Min(buffer.Length, _bytes.Length - _start);
            if (count == 0)
                return _hasEnded ? 0 : null;
            _bytes.Written.Span.Slice(_start, count).CopyTo(buffer);
            _start += count;
            if (_start == _bytes.Length)
            {
                _bytes.Release();
                _start = 0;
            }
            return count;
        }
    }
}
