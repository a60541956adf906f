using System.IO.Compression;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Compresses a response while it is read. Each part is flushed, so that streams are not delayed.</summary>
internal sealed class CompressedBody : AsyncStream
{
    private const int BufferSize = 32 << 10, ReadsInTurn = 8;

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(BufferSize);
    private readonly MemoryStream _output = new();
    private readonly AnswerReader _source;
    private readonly Stream _encoder;
    private uint _reads;

    // Higher levels would delay the other requests of the thread, and Brotli would need megabytes for each response.
    public CompressedBody(AnswerReader source, bool isBrotli) => (_source, _encoder) = (source, isBrotli
        ? new BrotliStream(_output, CompressionLevel.Fastest, leaveOpen: true)
        : new GZipStream(_output, new ZLibCompressionOptions { CompressionLevel = 4 }, leaveOpen: true));

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // If replica and client are faster than the encoder, nothing waits, and other requests would get no turn.
        if (++_reads % ReadsInTurn == 0)
            await Task.Yield();
        while (_output.Position == _output.Length && !_source.IsDone)
            Compress((await _source.ReadAsync(_buffer)).Span);
        return _output.Read(buffer.Span);
    }

    protected override void Dispose(bool disposing)
    {
        _encoder.Dispose();
        base.Dispose(disposing);
    }

    private void Compress(ReadOnlySpan<byte> data)
    {
        if (data.IsEmpty && !_source.IsDone)
            throw new IOException("the replica has broken off its response");
        _output.SetLength(0);
        _encoder.Write(data);
        if (_source.IsDone)
            _encoder.Dispose();
        else
            _encoder.Flush();
        _output.Position = 0;
    }
}
