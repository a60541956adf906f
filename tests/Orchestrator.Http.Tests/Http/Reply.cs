using System.IO.Compression;
using System.Net;

namespace Orchestrator.Tests.Http;

/// <summary>A response as a client sees it.</summary>
internal sealed record Reply(int Status, IReadOnlyDictionary<string, string> Headers, string Body)
{
    public string? this[string header] => Headers.GetValueOrDefault(header);

    /// <summary>Returns a header that <see cref="EchoReplica"/> got, or its "target".</summary>
    public string? Seen(string header) => this[EchoReplica.Prefix + header];

    /// <param name="line">The URL, perhaps after a method.</param>
    /// <param name="headers">Lines such as "Accept: text/html".</param>
    public static HttpRequestMessage Request(int version, string line, IEnumerable<string> headers)
    {
        var words = line.Split(' ');
        var url = new Uri(words[^1], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(new HttpMethod(words.Length > 1 ? words[0] : "GET"), url)
        {
            Version = version == 2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        foreach (var header in headers.Select(h => h.Split(": ", 2)))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        return request;
    }

    public static async Task<Reply> GetAsync(HttpClient client, HttpRequestMessage request)
    {
        using var answer = await client.SendAsync(request, TestIngress.Cancellation);
        var headers = answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated)
            .ToDictionary(h => h.Key.ToLowerInvariant(), h => string.Join(", ", h.Value));
        var body = await answer.Content.ReadAsStreamAsync();
        using var reader = new StreamReader(headers.GetValueOrDefault("content-encoding") switch
        {
            "gzip" => new GZipStream(body, CompressionMode.Decompress),
            "br" => new BrotliStream(body, CompressionMode.Decompress),
            _ => body,
        });
        return new((int)answer.StatusCode, headers, await reader.ReadToEndAsync());
    }
}
