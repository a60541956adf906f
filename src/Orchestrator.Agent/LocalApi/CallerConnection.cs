using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Orchestrator.Local;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>A connection to the SSH agent of a build's caller.</summary>
internal sealed class CallerConnection : Stream
{
    // The limit for data that the container has not read yet. It can be small, because an SSH agent answers one request
    // after the other.
    private const int UnreadBytesMax = 1 << 20;

    private readonly Pipe _received = new(new PipeOptions(pauseWriterThreshold: 0));
    private readonly Stream _reader;
    private readonly string _sshId;
    private readonly int _number;
    private readonly Action<BuildStream> _send;
    private readonly Action _close;
    private readonly Lock _lock = new();
    private bool _isClosed;
    private long _unread;

    public CallerConnection(string sshId, int number, Action<BuildStream> send, Action close)
    {
        (_sshId, _number, _send, _close) = (sshId, number, send, close);
        _reader = _received.Reader.AsStream();
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public void Receive(BuildStream data)
    {
        lock (_lock)
        {
            // The container may close the connection while data is on the way.
            if (_isClosed)
                return;
            if (Interlocked.Add(ref _unread, data.Data.Length) > UnreadBytesMax)
                throw LocalRefusal.Invalid("the SSH agent sends more than the build reads");
            _received.Writer.Write(data.Data.Span);
            // This does not block the thread, because the pipe accepts any amount of data. The check above limits it.
            _received.Writer.FlushAsync().AsTask().GetAwaiter().GetResult();
            if (data.IsLast)
                EndReceiving();
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await _reader.ReadAsync(buffer, cancellationToken);
        Interlocked.Add(ref _unread, -read);
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer.AsMemory(offset, count)).AsTask().GetAwaiter().GetResult();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _send(new BuildStream { SshId = _sshId, Number = _number, Data = ByteString.CopyFrom(buffer.Span) });
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) =>
        _send(new BuildStream { SshId = _sshId, Number = _number, Data = ByteString.CopyFrom(buffer, offset, count) });

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _send(new BuildStream { SshId = _sshId, Number = _number, IsLast = true });
            _close();
            lock (_lock)
                EndReceiving();
        }
        base.Dispose(disposing);
    }

    private void EndReceiving()
    {
        _isClosed = true;
        _received.Writer.Complete();
    }
}
