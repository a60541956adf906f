using System.Buffers;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Oci;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Sharing;

/// <summary>Reads a blob that this node still receives. Its files stay open, so they are readable even after the node
/// has removed them.</summary>
internal sealed class ArrivingBlob : IArrivingBlob
{
    private const int BufferSize = 1 << 17;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(20), s_stall = TimeSpan.FromMinutes(1);

    private readonly SafeFileHandle _content;
    private readonly SafeFileHandle _progress;

    private ArrivingBlob(SafeFileHandle content, SafeFileHandle progress) =>
        (_content, _progress) = (content, progress);

    /// <summary>The size of the complete blob.</summary>
    public long Size => ArrivalProgress.ReadSize(_progress);

    /// <summary>Returns null if the node does not receive the blob now.</summary>
    public static ArrivingBlob? Open(string directory, Digest blob, string kind = "")
    {
        var path = Path.Combine(directory, blob.Hex + kind);
        SafeFileHandle? content = null;
        try
        {
            content = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            var progress = File.OpenHandle(
                path + ArrivalProgress.Extension, share: FileShare.ReadWrite | FileShare.Delete);
            return new ArrivingBlob(content, progress);
        }
        catch (FileNotFoundException)
        {
            content?.Dispose();
            return null;
        }
    }

    /// <returns>False if the part was not completed.</returns>
    public async Task<bool> CopyToAsync(Stream to, ByteRange part, TimeProvider time, CancellationToken cancellation)
    {
        var (position, end, known) = (part.Offset, part.Offset + part.Count, 0L);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferSize);
        try
        {
            for (var movedAt = time.GetTimestamp(); position < end && time.GetElapsedTime(movedAt) < s_stall;)
            {
                var (available, state) = ArrivalProgress.Read(_progress);
                if (state == ArrivalState.Broken)
                    return false;
                // The reader may want a later part than the one that arrives now.
                if (available > known)
                    (known, movedAt) = (available, time.GetTimestamp());
                var count = (int)Math.Min(buffer.Length, Math.Min(available, end) - position);
                if (count <= 0)
                {
                    await Task.Delay(s_step, time, cancellation);
                    continue;
                }
                var read = RandomAccess.Read(_content, buffer.AsSpan(0, count), position);
                await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
                position += read;
                movedAt = time.GetTimestamp();
            }
            return position == end;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    Task<bool> IArrivingBlob.SendAsync(Stream to, ByteRange part, CancellationToken cancellation) =>
        CopyToAsync(to, part, TimeProvider.System, cancellation);

    public void Dispose()
    {
        _content.Dispose();
        _progress.Dispose();
    }
}
