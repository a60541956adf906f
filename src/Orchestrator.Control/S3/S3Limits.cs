using System.Net;

namespace Orchestrator.Control.S3;

/// <summary>Limits the SDK's requests. By itself, it would wait for ever, read documents of any size on a blocked
/// thread, and follow a redirect to any server with the session token.</summary>
internal sealed class S3Limits(S3Silence silence) : DelegatingHandler
{
    // The limit is large enough for a list of files, because S3 returns at most a thousand names at once.
    private const int MaxDocumentBytes = 16 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A proxy that does not know this header would delay each part by a second.
        request.Headers.ExpectContinue = false;
        var answer = await silence.GuardAsync(limit =>
        {
            request.Content = request.Content is { } content ? new S3Content(content, limit.Restart) : null;
            return base.SendAsync(request, limit.Token);
        }, cancellationToken);
        // Each download asks for a range, and watches the silence itself.
        if (answer.IsSuccessStatusCode && request.Headers.NonValidated.Contains("Range"))
            return answer;
        using var body = answer.Content;
        if (answer.StatusCode is >= HttpStatusCode.MultipleChoices and < HttpStatusCode.BadRequest)
            throw new IOException(
                $"the S3 server answered {(int)answer.StatusCode}, which is a redirect; check --region and --endpoint");
        var document = await ReadDocumentAsync(body, cancellationToken);
        answer.Content = new ByteArrayContent(document.Array!, 0, document.Count);
        foreach (var (name, values) in body.Headers.NonValidated)
            answer.Content.Headers.TryAddWithoutValidation(name, values);
        // The SDK would take this for a bucket without files.
        return request.Method == HttpMethod.Get && answer.IsSuccessStatusCode && document.Count == 0
            ? throw new IOException($"the S3 server answered {S3Refusals.WrongForm}") : answer;
    }

    private async Task<ArraySegment<byte>> ReadDocumentAsync(HttpContent content, CancellationToken cancellation)
    {
        await using var body = await content.ReadAsStreamAsync(cancellation);
        using var whole = new MemoryStream();
        var buffer = new byte[16 << 10];
        while (await silence.ReadAsync(body, buffer, cancellation) is var read and > 0)
        {
            if (whole.Length + read > MaxDocumentBytes)
                throw new InvalidDataException($"the answer of the S3 server has more than {MaxDocumentBytes} bytes");
            whole.Write(buffer, 0, read);
        }
        return new ArraySegment<byte>(whole.GetBuffer(), 0, (int)whole.Length);
    }
}
