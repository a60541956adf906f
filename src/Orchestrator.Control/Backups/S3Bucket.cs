using System.Net;
using System.Security.Cryptography;
using System.Xml;
using System.Xml.Linq;
using Orchestrator.Model.Reporting;

namespace Orchestrator.Control.Backups;

/// <summary>Sends signed requests for one bucket to an S3 server, and repeats those that fail for a moment.</summary>
internal sealed class S3Bucket(string bucket, S3Server server) : IDisposable
{
    private const int MessageMost = 300, AttemptsMost = 5;

    // The limit is large enough for a list of files, because S3 returns at most a thousand names at once.
    private static readonly XmlReaderSettings s_xml = new()
    {
        Async = true, DtdProcessing = DtdProcessing.Prohibit, MaxCharactersInDocument = 16 << 20,
    };

    // The client has no timeout, because a large backup takes long. Callers limit the time by their cancellation
    // tokens.
    private readonly HttpClient _client = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, ConnectTimeout = TimeSpan.FromSeconds(10) })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>Returns the URL of a file, or that of the bucket if <paramref name="key"/> is null.</summary>
    public string UrlOf(string? key) => $"{server.Url.TrimEnd('/')}/{Uri.EscapeDataString(bucket)}"
        + (key is null ? "" : $"/{string.Join('/', key.Split('/').Select(Uri.EscapeDataString))}");

    /// <exception cref="IOException">The server has refused the request.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string url, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var hash = S3Signature.Hex(SHA256.HashData(content.Span));
        for (var attempt = 1; ; attempt++)
        {
            using var request = new HttpRequestMessage(method, url);
            request.Content = content.IsEmpty ? null : new ReadOnlyMemoryContent(content);
            S3Signature.Sign(request, hash, server, DateTimeOffset.UtcNow);
            if (await TrySendAsync(request, isLast: attempt == AttemptsMost, cancellation) is { } answer)
                return answer;
            await Task.Delay(TimeSpan.FromSeconds(attempt), cancellation);
        }
    }

    /// <summary>Sends a request whose answer is XML.</summary>
    public async Task<XDocument> AskAsync(
        HttpMethod method, string url, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        using var answer = await SendAsync(method, url, content, cancellation);
        var document = await ReadXmlAsync(answer, cancellation);
        // S3 sends the status before it joins the parts of a file, so a failure may come with the status 200.
        return document.Root?.Name.LocalName != "Error" ? document
            : throw new IOException(ShortText.Line($"the S3 server answered {Said(document)}", MessageMost));
    }

    public static IEnumerable<string> Values(XDocument document, string name) =>
        document.Descendants().Where(e => e.Name.LocalName == name).Select(e => e.Value);

    public void Dispose() => _client.Dispose();

    // S3 servers answer some requests with an error from 500 upwards, and expect that clients repeat them. Uploads are
    // also repeated after a broken connection, because hours of work may depend on one of them.
    private async Task<HttpResponseMessage?> TrySendAsync(
        HttpRequestMessage request, bool isLast, CancellationToken cancellation)
    {
        try
        {
            var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (answer.IsSuccessStatusCode)
                return answer;
            using (answer)
                return answer.StatusCode >= HttpStatusCode.InternalServerError && !isLast ? null
                    : throw new IOException(await ErrorOfAsync(answer, cancellation));
        }
        catch (HttpRequestException) when (request.Content is not null && !isLast)
        {
            return null;
        }
    }

    private static async Task<string> ErrorOfAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        var said = "";
        try
        {
            said = Said(await ReadXmlAsync(answer, cancellation));
        }
        catch (XmlException)
        {
            // The answer is no XML, so it probably comes from another program, such as a proxy. The message then
            // contains only its status code.
        }
        var text = $"the S3 server answered {(int)answer.StatusCode} {said}".TrimEnd();
        return ShortText.Line(text, MessageMost)
            + (answer.StatusCode == HttpStatusCode.MovedPermanently ? "; check --region" : "");
    }

    private static async Task<XDocument> ReadXmlAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        await using var content = await answer.Content.ReadAsStreamAsync(cancellation);
        using var reader = XmlReader.Create(content, s_xml);
        return await XDocument.LoadAsync(reader, LoadOptions.None, cancellation);
    }

    private static string Said(XDocument error) =>
        string.Join(": ", Values(error, "Code").Concat(Values(error, "Message")));
}
