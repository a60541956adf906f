using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Control.Backups;

/// <summary>Signs requests to S3 with AWS Signature Version 4, which all compatible servers support.</summary>
internal static class S3Signature
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    /// <param name="request">The request. Its URL must be escaped already.</param>
    /// <param name="contentSha256">The SHA-256 of the content in lower-case hex digits.</param>
    /// <param name="server">The server with its key.</param>
    /// <param name="now">The present time. Servers refuse a request if their clocks differ from it by some
    /// minutes.</param>
    public static void Sign(HttpRequestMessage request, string contentSha256, S3Server server, DateTimeOffset now)
    {
        var time = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var scope = $"{time[..8]}/{server.Region}/s3/aws4_request";
        List<(string Name, string Value)> headers =
            [("host", request.RequestUri!.Authority), ("x-amz-content-sha256", contentSha256), ("x-amz-date", time)];
        if (request.Content?.Headers.ContentMD5 is { } checksum)
            headers.Insert(0, ("content-md5", Convert.ToBase64String(checksum)));
        if (server.SessionToken.Length > 0)
        {
            headers.Add(("x-amz-security-token", server.SessionToken));
            request.Headers.Add("x-amz-security-token", server.SessionToken);
        }
        var signed = string.Join(';', headers.Select(h => h.Name));
        var canonical = string.Join(
            '\n', request.Method.Method, request.RequestUri.AbsolutePath, QueryOf(request.RequestUri),
            string.Concat(headers.Select(h => $"{h.Name}:{h.Value}\n")), signed, contentSha256);
        var text = string.Join('\n', Algorithm, time, scope, Hex(SHA256.HashData(Encoding.UTF8.GetBytes(canonical))));
        var signature = Hex(Mac(KeyOf(server, time[..8]), text));
        request.Headers.Add("x-amz-date", time);
        request.Headers.Add("x-amz-content-sha256", contentSha256);
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"{Algorithm} Credential={server.AccessKey}/{scope}, SignedHeaders={signed}, Signature={signature}");
    }

    public static string Hex(byte[] hash) => Convert.ToHexStringLower(hash);

    // The signature covers the parameters of the URL. They must be sorted by name, and each one needs a "=", even
    // without a value.
    private static string QueryOf(Uri url) => string.Join(
        '&',
        url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Select(p => p.Contains('=', StringComparison.Ordinal) ? p : p + "=").Order(StringComparer.Ordinal));

    private static byte[] KeyOf(S3Server server, string day) => new[] { day, server.Region, "s3", "aws4_request" }
        .Aggregate(Encoding.UTF8.GetBytes("AWS4" + server.SecretKey), Mac);

    private static byte[] Mac(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
}
