using Google.Protobuf;
using Grpc.Core;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>The bytes of a gRPC call whose messages are pieces of a stream.</summary>
/// <param name="call">The call, which ends with this stream. It is null on the side of the server.</param>
internal sealed class PieceStream(IAsyncStreamReader<Piece> input, IAsyncStreamWriter<Piece> output, IDisposable? call)
    : AsyncStream
{
    private const int PieceBytesMost = 1 << 20;

    private ReadOnlyMemory<byte> _unread;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (_unread.IsEmpty && await input.MoveNext(cancellationToken))
                _unread = input.Current.Data.Memory;
        }
        catch (RpcException e)
        {
            throw new IOException(e.Status.Detail, e);
        }
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            for (var rest = buffer; !rest.IsEmpty; rest = rest[Math.Min(rest.Length, PieceBytesMost)..])
                await output.WriteAsync(
                    new Piece { Data = ByteString.CopyFrom(rest.Span[..Math.Min(rest.Length, PieceBytesMost)]) },
                    cancellationToken);
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException)
        {
            throw new IOException((e as RpcException)?.Status.Detail ?? e.Message, e);
        }
    }

    protected override void Dispose(bool disposing)
    {
        call?.Dispose();
        base.Dispose(disposing);
    }
}
