using System.Net;
using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Outside;

namespace Orchestrator.Control.Backups;

/// <summary>
/// Makes single attempts of signed requests to an S3 server. A failure that is worth another attempt becomes an
/// <see cref="S3TransientException"/>, and another refusal becomes an <see cref="IOException"/>.
/// </summary>
internal sealed class S3Connection(S3Server server, TimeSpan silence) : IDisposable
{
    // The limit is large enough for a list of files, because S3 returns at most a thousand names at once.
    private const int DocumentBytesMost = 16 << 20, MessageMost = 300;

    private static readonly XmlReaderSettings s_xml = new() { DtdProcessing = DtdProcessing.Prohibit };
    private static readonly string[] s_transientCodes =
        ["RequestTimeout", "InternalError", "SlowDown", "ServiceUnavailable"];

    // The client has no timeout, because a large part takes long on a slow line.
    private readonly HttpClient _client = OutsideClient.Create(
        new OutsideOptions { Redirects = Redirects.Refuse, ConnectTimeout = TimeSpan.FromSeconds(10) });

    /// <summary>Returns a successful answer, whose body is not read yet.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var answer = await GuardAsync(limit =>
        {
            request.Content = content.IsEmpty ? null : new S3Content(content, limit.Restart);
            S3Signature.Sign(request, S3Signature.Hex(SHA256.HashData(content.Span)), server, DateTimeOffset.UtcNow);
            return _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
        }, cancellation);
        if (answer.IsSuccessStatusCode)
            return answer;
        using (answer)
            throw Refusal(answer.StatusCode, await ReadErrorAsync(answer, cancellation));
    }

    public Task<int> ReadAsync(Stream body, Memory<byte> buffer, CancellationToken cancellation) =>
        GuardAsync(limit => body.ReadAsync(buffer, limit.Token).AsTask(), cancellation);

    public async Task<XDocument> ReadResultAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        var document = await ReadXmlAsync(answer, cancellation);
        // S3 sends the status before it joins the parts of a file, so a failure may come with the status 200.
        return document.Root?.Name.LocalName != "Error" ? document : throw Refusal(answer.StatusCode, document);
    }

    public static IEnumerable<string> Values(XDocument document, string name) =>
        document.Descendants().Where(e => e.Name.LocalName == name).Select(e => e.Value);

    public void Dispose() => _client.Dispose();

    private async Task<T> GuardAsync<T>(Func<TimeLimit, Task<T>> work, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(silence, cancellation);
        try
        {
            return await work(limit);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new S3TransientException(
                $"the S3 server {server} does not answer within {limit}", hasAnswered: false);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new S3TransientException(OutsideReason.Of(e), hasAnswered: false);
        }
    }

    private static IOException Refusal(HttpStatusCode status, XDocument error)
    {
        var said = string.Join(": ", Values(error, "Code").Concat(Values(error, "Message")));
        var message = ShortText.Line($"the S3 server answered {(int)status} {said}".TrimEnd(), MessageMost)
            + (status == HttpStatusCode.MovedPermanently ? "; check --region" : "");
        return (int)status is 408 or 429 or (>= 500 and not 501) || Values(error, "Code").Any(s_transientCodes.Contains)
            ? new S3TransientException(message, hasAnswered: true) : new IOException(message);
    }

    private async Task<XDocument> ReadErrorAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        try
        {
            return await ReadXmlAsync(answer, cancellation);
        }
        catch (XmlException)
        {
            // The answer probably comes from another program, such as a proxy, so only its status is of use.
            return new();
        }
    }

    private async Task<XDocument> ReadXmlAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        await using var body = await answer.Content.ReadAsStreamAsync(cancellation);
        using var whole = new MemoryStream();
        var buffer = new byte[16 << 10];
        while (await ReadAsync(body, buffer, cancellation) is var read and > 0)
        {
            if (whole.Length + read > DocumentBytesMost)
                throw new XmlException($"the answer of the S3 server has more than {DocumentBytesMost} bytes");
            whole.Write(buffer, 0, read);
        }
        whole.Position = 0;
        using var reader = XmlReader.Create(whole, s_xml);
        return XDocument.Load(reader);
    }
}
