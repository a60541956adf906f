using Orchestrator.Execution;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Linux;

namespace Orchestrator.Http.Http2;

/// <summary>
/// Sends frames to an HTTP/2 client. All streams of the connection write here, and frames that are written at the same
/// moment are sent together.
/// </summary>
internal sealed class Http2Output(Client client, HttpSettings settings)
{
    private const int PendingMax = 128 << 10, ControlMax = 4 << 20;

    private readonly Lock _lock = new();
    private readonly Http2Settings _peer = new();
    private ByteWriter _filling = new(), _sending = new();
    private TaskCompletionSource? _drained;
    private long _window = Http2Settings.WindowFirst;
    private Action? _send;
    private bool _isSending, _isPlanned, _hasFailed;

    /// <summary>The number of bytes that a new stream may send before the client allows more.</summary>
    public int StreamWindow => _peer.StreamWindow;

    public void Write(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        lock (_lock)
            _filling.WriteFrame(type, flags, stream, payload);
        Flush();
    }

    public void Write(FrameType type, int stream, params ReadOnlySpan<int> numbers)
    {
        lock (_lock)
            _filling.WriteFrame(type, stream, numbers);
        Flush();
    }

    /// <summary>Writes all frames of a block at once, because no other frame may come between them.</summary>
    public void WriteHeaders(int stream, ReadOnlySpan<byte> block, bool isLast)
    {
        lock (_lock)
            _filling.WriteHeaderFrames(stream, _peer.Confirm(block), isLast);
        Flush();
    }

    /// <summary>Applies and confirms the client's settings in one step, so that all later frames obey them.</summary>
    public Http2Error Apply(ReadOnlySpan<byte> payload, Http2Stream[] streams)
    {
        lock (_lock)
        {
            var before = StreamWindow;
            if (_peer.Read(payload) is not Http2Error.None and var error)
                return error;
            if (!streams.All(stream => TryWiden(stream, StreamWindow - before)))
                return Http2Error.FlowControl;
            _filling.WriteFrame(FrameType.Settings, FrameFlags.Ack, 0, default);
        }
        Flush();
        return Http2Error.None;
    }

    /// <summary>Writes as much of the data as the client's flow control allows now.</summary>
    /// <returns>The number of bytes that were written.</returns>
    public int WriteData(Http2Stream stream, ReadOnlySpan<byte> data, bool isLast)
    {
        int length;
        lock (_lock)
        {
            var allowed = Math.Clamp(Math.Min(_window, stream.Window), 0, FrameHeader.LengthMax);
            length = (int)Math.Min(allowed, data.Length);
            if (length == 0 && data.Length > 0)
                return 0;
            _window -= length;
            stream.Window -= length;
            var flags = isLast && length == data.Length ? FrameFlags.EndStream : FrameFlags.None;
            _filling.WriteFrame(FrameType.Data, flags, stream.Id, data[..length]);
        }
        Flush();
        return length;
    }

    /// <summary>
    /// Increases the number of bytes that may be sent, because the client accepts more. If <paramref name="stream"/> is
    /// null, this is for the whole connection.
    /// </summary>
    /// <returns>False if the number exceeds the limit of HTTP/2.</returns>
    public bool TryWiden(Http2Stream? stream, int size)
    {
        lock (_lock)
        {
            var next = (stream?.Window ?? _window) + size;
            if (stream is null)
                _window = next;
            else
                stream.Window = next;
            return next <= int.MaxValue;
        }
    }

    /// <summary>Waits until the client has read enough of the data that was already written.</summary>
    public Task DrainAsync()
    {
        lock (_lock)
            return _filling.Length < PendingMax || _hasFailed ? Task.CompletedTask
                : (_drained ??= new TaskCompletionSource()).Task;
    }

    /// <summary>
    /// Sends all written frames soon, together with frames that other streams write at the same moment.
    /// </summary>
    private void Flush()
    {
        lock (_lock)
        {
            // This client causes responses but does not read them, so they would fill the memory.
            if (_filling.Length > ControlMax)
                client.Dispose();
            if (_isSending || _isPlanned || _filling.Length == 0)
                return;
            _isPlanned = true;
        }
        LoopSocket.Later(_send ??= Send);
    }

    /// <summary>Waits a short time until the last frames of a connection are sent.</summary>
    public async Task EndAsync()
    {
        for (var i = 0; i < 100 && IsBusy(); i++)
            await Task.Delay(10);
    }

    private bool IsBusy()
    {
        lock (_lock)
            return (_isSending || _isPlanned) && !_hasFailed;
    }

    private void Send()
    {
        lock (_lock)
        {
            _isPlanned = false;
            if (_isSending)
                return;
            _isSending = true;
            (_filling, _sending) = (_sending, _filling);
        }
        SendAsync().Detach();
    }

    private async Task SendAsync()
    {
        try
        {
            do
                await WriteAsync();
            while (HasMore());
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e))
        {
            client.Dispose();
            _hasFailed = true;
            EndDraining();
        }
    }

    private ValueTask WriteAsync()
    {
        var writing = client.WriteAsync(_sending.Written);
        return writing.IsCompletedSuccessfully ? writing : WaitAsync(writing);
    }

    private async ValueTask WaitAsync(ValueTask writing)
    {
        client.ExpectWriting(settings.StallTimeout);
        await writing;
        if (client.IdleSince > 0)
            client.Expect(settings.IdleTimeout);
        else
            client.ExpectNothing();
    }

    private bool HasMore()
    {
        bool hasMore;
        lock (_lock)
        {
            _sending.Release();
            hasMore = _isSending = _filling.Length > 0;
            if (hasMore)
                (_filling, _sending) = (_sending, _filling);
        }
        EndDraining();
        return hasMore;
    }

    private void EndDraining()
    {
        TaskCompletionSource? drained;
        lock (_lock)
            (drained, _drained) = (_drained, null);
        // When the waiting streams continue, they write at once. The present write has not ended yet, so let them
        // continue only after it.
        if (drained is not null)
            LoopSocket.Continue(drained.SetResult);
    }
}
