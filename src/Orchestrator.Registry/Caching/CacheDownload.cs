using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Oci.Registry;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Caching;

/// <summary>A blob that arrives from the other registry. Clients read it meanwhile.</summary>
internal sealed class CacheDownload(long size) : IArrivingBlob
{
    private const int BufferSize = 1 << 17;

    private readonly Lock _lock = new();
    private TaskCompletionSource _change = NewChange();
    private SafeFileHandle? _file;
    private Exception? _failure;
    private ArrivalState _state;
    private long _written;

    // The download also counts as a user, so that the file stays open until it ends.
    private int _users = 1;

    public long Size => size;

    /// <summary>Opens the file for the clients that read the blob. They can still read it after it was moved into the
    /// store.</summary>
    public void Begin(string path) =>
        _file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);

    public void Report(long written, ArrivalState state) => Change(() => (_written, _state) = (written, state));

    public void Fail(Exception failure) => Change(() => _failure = failure);

    public void Join()
    {
        lock (_lock)
            _users++;
    }

    /// <summary>Ends the use by one user, and closes the file after the last one.</summary>
    public void Dispose()
    {
        lock (_lock)
            if (--_users == 0)
                _file?.Dispose();
    }

    /// <summary>Waits for the first bytes before the response to a client begins. If the download fails earlier, the
    /// client can get an error message.</summary>
    public Task<long> StartAsync(CancellationToken cancellation) => WaitAsync(0, cancellation);

    public async Task<bool> SendAsync(Stream to, ByteRange part, CancellationToken cancellation)
    {
        try
        {
            await CopyToAsync(to, part, cancellation);
            return true;
        }
        catch (Exception e) when (e is IOException or RegistryException or OperationCanceledException)
        {
            return false;
        }
    }

    /// <exception cref="IOException">The rest of the blob does not come.</exception>
    private async Task CopyToAsync(Stream to, ByteRange part, CancellationToken cancellation)
    {
        var (position, end) = (part.Offset, part.Offset + part.Count);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            while (position < end)
            {
                var available = Math.Min(await WaitAsync(position, cancellation), end);
                var count = (int)Math.Min(buffer.Length, available - position);
                var read = RandomAccess.Read(_file!, buffer.AsSpan(0, count), position);
                if (read == 0)
                    throw new IOException("the file of the blob is shorter than the blob");
                await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
                position += read;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Waits for content after a position.</summary>
    /// <returns>The end of the available content.</returns>
    private async Task<long> WaitAsync(long position, CancellationToken cancellation)
    {
        while (true)
        {
            Task change;
            lock (_lock)
            {
                // If the download only starts over, the same content comes again. Wait until it reaches the position.
                if (_failure is not null)
                    throw _failure;
                if (_state == ArrivalState.Complete)
                    return _written;
                // The last byte waits for the check of the digest, so that no client gets a whole corrupt blob.
                if (Math.Min(_written, size - 1) is var available && available > position)
                    return available;
                change = _change.Task;
            }
            await change.WaitAsync(cancellation);
        }
    }

    private void Change(Action change)
    {
        TaskCompletionSource before;
        lock (_lock)
        {
            change();
            (before, _change) = (_change, NewChange());
        }
        before.SetResult();
    }

    private static TaskCompletionSource NewChange() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
