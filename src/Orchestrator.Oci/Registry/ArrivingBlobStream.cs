using Microsoft.Win32.SafeHandles;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Oci.Registry;

/// <summary>Writes a blob into a file that another thread reads at the same time. This way, a layer is unpacked while
/// it is downloaded.</summary>
/// <param name="file">The file, which must be empty. The caller disposes it after the reader has ended.</param>
public sealed class ArrivingBlobStream(FileStream file) : Stream
{
    private readonly object _lock = new();
    private long _written;
    private bool _isBroken;

    /// <summary>True after <see cref="Complete"/>.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Called after each change of the file or its state, with the number of bytes that readers can
    /// read.</summary>
    public Action<long, ArrivalState> Changed { get; init; } = (_, _) => { };

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => true;

    public override long Length => file.Length;

    public override long Position { get => file.Position; set => file.Position = value; }

    /// <summary>Returns a stream of the written content. Its reads wait for new content. They throw an
    /// <see cref="IOException"/> if the content changed or will not be completed.</summary>
    public Stream OpenReader() => new Reader(this, file.SafeFileHandle);

    /// <summary>Ends the reader's stream after the last written byte.</summary>
    public void Complete() => Change(() => IsComplete = true);

    /// <summary>Makes the reader fail.</summary>
    public void Break() => Change(() => _isBroken = true);

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        file.Write(buffer);
        Publish();
    }

    /// <summary>Writes content after a gap. When the gap is filled, <see cref="Read(Span{byte})"/> makes the content
    /// available to the reader.</summary>
    public void WriteAhead(long position, ReadOnlySpan<byte> content) =>
        RandomAccess.Write(file.SafeFileHandle, content, position);

    /// <summary>Returns downloaded content in its order in the blob, so that the download can compute the digest. Parts
    /// of a blob can arrive out of order, and <see cref="WriteAhead"/> has written them already.</summary>
    public override int Read(Span<byte> buffer)
    {
        var read = RandomAccess.Read(file.SafeFileHandle, buffer, file.Position);
        file.Position += read;
        Publish();
        return read;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // This runs synchronously, because a write into the kernel's cache takes less time than a switch to another
        // thread.
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) => file.Seek(offset, origin);

    /// <summary>Shortens the file when a download starts over. The reader fails, because it may have read content that
    /// is replaced now.</summary>
    public override void SetLength(long value)
    {
        Break();
        file.SetLength(value);
    }

    public override void Flush()
    {
    }

    private ArrivalState State =>
        _isBroken ? ArrivalState.Broken : IsComplete ? ArrivalState.Complete : ArrivalState.Arriving;

    private void Publish()
    {
        var end = file.Position;
        Change(() => _written = end);
    }

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            Monitor.PulseAll(_lock);
            Changed(_written, State);
        }
    }

    private long WaitForContent(long position)
    {
        lock (_lock)
        {
            while (!_isBroken && !IsComplete && _written <= position)
                Monitor.Wait(_lock);
            return _isBroken ? throw new IOException("the download of the blob failed or started over") : _written;
        }
    }

    private sealed class Reader(ArrivingBlobStream blob, SafeFileHandle handle) : ReadOnlyStream
    {
        private long _position;

        public override int Read(Span<byte> buffer)
        {
            var count = (int)Math.Min(buffer.Length, blob.WaitForContent(_position) - _position);
            var read = count == 0 ? 0 : RandomAccess.Read(handle, buffer[..count], _position);
            _position += read;
            return read;
        }
    }
}
