using System.Net.Sockets;
using Orchestrator.Http.Messages;
using Orchestrator.Linux;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// An HTTP/1.1 connection to a replica. While no request uses it, a read is pending, so that this node notices at once
/// when the replica closes it.
/// </summary>
internal sealed class BackendConnection
{
    private const int BufferMin = 4096;

    private readonly LoopSocket _socket;
    private readonly Stream? _layer;
    private readonly Action _arrived;
    private byte[] _buffer = new byte[BufferMin];
    private Action<BackendConnection>? _ended;
    private ValueTask<int> _reading;
    private bool _isReading, _isLayerBroken;
    private volatile bool _hasLayerRead;

    /// <param name="socket">The TCP connection.</param>
    /// <param name="layer">Converts between HTTP/1.1 and the bytes of the socket, as TLS does; null for none.</param>
    public BackendConnection(LoopSocket socket, Stream? layer = null) =>
        (_socket, _layer, _arrived) = (socket, layer, () => _ended?.Invoke(this));

    /// <summary>Closes the connection before a write that would exceed it; null for no limit.</summary>
    public BodyLimit? BodyLimit { get; set; }

    /// <summary>True if the connection has already served a request.</summary>
    public bool IsReused { get; private set; }

    /// <summary>The number of the thread that waits for data on this connection, see
    /// <see cref="LoopSocket.Loop"/>.</summary>
    public int Loop => _socket.Loop;

    /// <summary>True if the connection ended with an error.</summary>
    public bool IsBroken => _socket.IsBroken || _isLayerBroken;

    /// <summary>
    /// The time when the last request on this connection ended, in milliseconds of
    /// <see cref="Environment.TickCount64"/>.
    /// </summary>
    public long IdleSince { get; private set; }

    /// <summary>The bytes that have arrived and have not been removed by <see cref="Take"/>.</summary>
    public ReadOnlyMemory<byte> Unread => _buffer.AsMemory(Start, End - Start);

    public byte[] Bytes => _buffer;

    public int Start { get; private set; }

    public int End { get; private set; }

    /// <summary>True if no further request may use the connection, because the replica has closed it or has sent data
    /// without a request.</summary>
    public bool HasEnded => _isReading && (_layer is null ? _socket.HasRead : _hasLayerRead);

    /// <summary>Reads more data after the unread bytes. The caller must pass the result to <see cref="Add"/>.</summary>
    /// <returns>The number of bytes; 0 if the replica has closed its side, see also <see cref="IsBroken"/>.</returns>
    public ValueTask<int> FillAsync()
    {
        if (!_isReading)
        {
            MakeRoom();
            return ReadAsync(_buffer.AsMemory(End));
        }
        _isReading = false;
        return _reading;
    }

    /// <summary>Adds the bytes that <see cref="FillAsync"/> has read to the unread ones.</summary>
    /// <returns>False if <paramref name="count"/> is 0, because the replica has closed its side.</returns>
    public bool Add(int count)
    {
        End += count;
        return count > 0;
    }

    /// <summary>Reads into the caller's buffer, which saves a copy. There must be no unread bytes, because they come
    /// first.</summary>
    public ValueTask<int> ReadAsync(Memory<byte> memory) =>
        _layer is null ? _socket.ReadAsync(memory) : ReadLayerAsync(memory);

    /// <summary>Returns a view of this connection from which another body is read.</summary>
    public BackendConnection Through(Stream body) => new(_socket, body);

    public void Take(int count) => Start += count;

    /// <summary>Sends data to the replica.</summary>
    /// <returns>False if the replica accepts no more data. It may have sent a response before that.</returns>
    public ValueTask<bool> TryWriteAsync(ReadOnlyMemory<byte> data)
    {
        if (BodyLimit?.TryCount(data.Span) != false)
            return _layer is null ? _socket.WriteAsync(data) : WriteLayerAsync(data);
        Close();
        return new ValueTask<bool>(false);
    }

    /// <inheritdoc cref="LoopSocket.BatchNextWrite"/>
    public void BatchNextWrite()
    {
        // A layer may write by itself at any time.
        if (_layer is null)
            _socket.BatchNextWrite();
    }

    /// <summary>Tells the replica that no more data follows.</summary>
    public void EndWriting() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>
    /// Marks the connection as unused. If the replica closes it later, <paramref name="ended"/> is called.
    /// </summary>
    /// <returns>False if the connection cannot be used again.</returns>
    public bool TryRest(Action<BackendConnection> ended)
    {
        (Start, End, IsReused, IdleSince, _ended) = (0, 0, true, Environment.TickCount64, ended);
        (_socket.Arrived, _hasLayerRead, BodyLimit) = (_layer is null ? _arrived : null, false, null);
#pragma warning disable CA2012 // The next request awaits this, and only once.
        _reading = _layer is null ? _socket.ReadAsync(_buffer) : RestLayerAsync();
#pragma warning restore CA2012
        _isReading = !_reading.IsCompleted;
        return _isReading;
    }

    /// <summary>Takes the unused connection for a new request.</summary>
    /// <returns>False if the connection has ended.</returns>
    public bool TryWake()
    {
        _ended = null;
        _socket.Arrived = null;
        _socket.Move();
        return !HasEnded;
    }

    /// <summary>Closes the connection at once, and ends running reads and writes.</summary>
    public void Close()
    {
        _socket.Dispose();
        _layer?.Dispose();
    }

    private async ValueTask<int> RestLayerAsync()
    {
        var count = await ReadLayerAsync(_buffer);
        _hasLayerRead = true;
        _arrived();
        return count;
    }

    private async ValueTask<int> ReadLayerAsync(Memory<byte> memory)
    {
        try
        {
            return await _layer!.ReadAsync(memory);
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            _isLayerBroken = true;
            return 0;
        }
    }

    private async ValueTask<bool> WriteLayerAsync(ReadOnlyMemory<byte> data)
    {
        try
        {
            await _layer!.WriteAsync(data);
            return true;
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            return false;
        }
    }

    private void MakeRoom()
    {
        if (Start == End)
            (Start, End) = (0, 0);
        else if (End == _buffer.Length && Start > 0)
        {
            Unread.CopyTo(_buffer);
            (Start, End) = (0, End - Start);
        }
        else if (End == _buffer.Length)
            Array.Resize(ref _buffer, _buffer.Length * 2);
    }
}
