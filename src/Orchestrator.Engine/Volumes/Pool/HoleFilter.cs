using System.Buffers.Binary;
using System.IO.Pipelines;
using static Orchestrator.Engine.Volumes.Pool.SendCommand;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Turns the long runs of zeros in a stream of <c>btrfs send</c> into holes. Most kernels send a punched hole
/// as zeros, together with all the holes around it. The stream must have the first version.</summary>
internal sealed class HoleFilter(Stream source, Stream target)
{
    // A hole is sent in parts, because the standby gives up on a silent owner.
    private const int CommandMost = 1 << 17, HoleLeast = 32 << 10, HoleMost = 256 << 20;
    private const uint PunchAndKeepSize = 3;

    private readonly byte[] _buffer = new byte[HeadBytes + CommandMost];
    private Zeros? _run;

    /// <summary>Passes the changed stream to <paramref name="read"/>.</summary>
    public static async Task ApplyAsync(Stream source, Func<Stream, Task> read, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1 << 20, useSynchronizationContext: false));
        var filtering = FillAsync(source, pipe.Writer, stop.Token);
        try
        {
            await read(pipe.Reader.AsStream());
        }
        finally
        {
            await stop.CancelAsync();
            await filtering;
            await pipe.Reader.CompleteAsync();
        }
    }

    private static async Task FillAsync(Stream source, PipeWriter writer, CancellationToken stop)
    {
        Exception? failure = null;
        try
        {
            await Task.Run(() => new HoleFilter(source, writer.AsStream()).CopyAsync(stop), stop);
        }
        catch (EndOfStreamException)
        {
            // The program has failed, and its own message says why.
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            failure = e;
        }
        await writer.CompleteAsync(failure);
    }

    private async Task CopyAsync(CancellationToken stop)
    {
        await source.ReadExactlyAsync(_buffer.AsMemory(0, MagicBytes), stop);
        await target.WriteAsync(_buffer.AsMemory(0, MagicBytes), stop);
        while (await ReadCommandAsync(stop) is { Length: > 0 } command)
        {
            var zeros = ZerosOf(command.Span);
            if (_run is { Length: < HoleMost } run && zeros?.Offset == run.End && zeros.Path.SequenceEqual(run.Path))
            {
                _run = run with { Length = run.Length + zeros.Length };
                continue;
            }
            await EndRunAsync(stop);
            _run = zeros;
            if (zeros is null)
                await target.WriteAsync(command, stop);
        }
        await EndRunAsync(stop);
    }

    private async Task<ReadOnlyMemory<byte>> ReadCommandAsync(CancellationToken stop)
    {
        var read = await source.ReadAtLeastAsync(_buffer.AsMemory(0, HeadBytes), HeadBytes, false, stop);
        if (read == 0)
            return default;
        await source.ReadExactlyAsync(_buffer.AsMemory(read..HeadBytes), stop);
        if (BinaryPrimitives.ReadInt32LittleEndian(_buffer) is not (>= 0 and <= CommandMost and var length))
            throw new PoolToolException("btrfs send has written a command that is too large");
        await source.ReadExactlyAsync(_buffer.AsMemory(HeadBytes, length), stop);
        return _buffer.AsMemory(0, HeadBytes + length);
    }

    // The end is always written. A hole does not extend its file, and the kernel relies on its last write for that.
    private async Task EndRunAsync(CancellationToken stop)
    {
        if (_run is not { } run)
            return;
        _run = null;
        var end = new byte[Math.Min(run.Length, HoleLeast)];
        var path = (PathTag, run.Path);
        await target.WriteAsync(Make(Write, path, (OffsetTag, Bytes(run.End - end.Length)), (DataTag, end)), stop);
        if (run.Length < HoleLeast)
            return;
        var mode = (ModeTag, BitConverter.GetBytes(PunchAndKeepSize));
        await target.WriteAsync(
            Make(Allocate, path, mode, (OffsetTag, Bytes(run.Offset)), (SizeTag, Bytes(run.Length))), stop);
    }

    private static byte[] Bytes(long number) => BitConverter.GetBytes(number);

    private static Zeros? ZerosOf(ReadOnlySpan<byte> command)
    {
        if (KindOf(command) != Write)
            return null;
        var data = Find(command, DataTag);
        var offset = Find(command, OffsetTag);
        return data.IsEmpty || offset.Length != sizeof(long) || data.ContainsAnyExcept((byte)0) ? null
            : new Zeros(Find(command, PathTag).ToArray(), BinaryPrimitives.ReadInt64LittleEndian(offset), data.Length);
    }

    private sealed record Zeros(byte[] Path, long Offset, long Length)
    {
        public long End => Offset + Length;
    }
}
