using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>Counts the content of a chunked request on its way to the replica.</summary>
internal sealed class BodyLimit(long bytesMax)
{
    private ChunkReader _chunks;
    private long _bytes;

    public bool IsExceeded => _bytes > bytesMax;

    public OwnAnswer Refusal => OwnAnswer.Because(413, $"the body may have at most {bytesMax} bytes");

    public bool TryCount(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty && !_chunks.IsDone && !_chunks.IsBad)
        {
            data = data[_chunks.Read(data, out var content)..];
            _bytes += content.Length;
        }
        return !IsExceeded;
    }
}
