using System.Net;

namespace Orchestrator.Control.S3;

/// <summary>The body of a request to S3. It reports its progress, because a slow line is not a silent server.</summary>
internal sealed class S3Content : HttpContent
{
    private const int SliceBytes = 64 << 10;

    private readonly HttpContent _content;
    private readonly Action _onProgress;

    public S3Content(HttpContent content, Action onProgress)
    {
        (_content, _onProgress) = (content, onProgress);
        foreach (var (name, values) in content.Headers.NonValidated)
            Headers.TryAddWithoutValidation(name, values);
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(
        Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        var (source, slice) = (await _content.ReadAsStreamAsync(cancellationToken), new byte[SliceBytes]);
        // .NET sends a request again by itself if a proxy asks for a login.
        source.Position = 0;
        while (await source.ReadAsync(slice, cancellationToken) is var read and > 0)
        {
            await stream.WriteAsync(slice.AsMemory(0, read), cancellationToken);
            _onProgress();
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = _content.Headers.ContentLength ?? 0;
        return _content.Headers.ContentLength is not null;
    }
}
