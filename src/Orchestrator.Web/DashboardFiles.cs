using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Web;

/// <summary>Serves the embedded files of the dashboard. They hold no data, so they need no login.</summary>
internal sealed class DashboardFiles
{
    private const string Folder = "dashboard";

    // The terminal writes its own style elements.
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
        + "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private readonly Dictionary<string, Lazy<Content>> _files = typeof(DashboardFiles).Assembly
        .GetManifestResourceNames().Where(name => name.StartsWith(Folder, StringComparison.Ordinal))
        .ToDictionary(name => name[Folder.Length..].Replace("index.html", ""), name =>
            new Lazy<Content>(() => Load(name)));

    public Task HandleAsync(HttpContext context, RequestDelegate next) =>
        context.Request.Method is "GET" or "HEAD" && _files.TryGetValue(context.Request.Path.Value ?? "", out var file)
            ? SendAsync(context.Request, context.Response, file.Value) : next(context);

    private static async Task SendAsync(HttpRequest request, HttpResponse response, Content file)
    {
        var headers = response.Headers;
        (headers.ETag, headers.CacheControl, headers.Vary) = (file.Tag, "no-cache", "Accept-Encoding");
        (headers.ContentSecurityPolicy, headers.XContentTypeOptions) = (Policy, "nosniff");
        (headers["Referrer-Policy"], headers["Cross-Origin-Opener-Policy"]) = ("same-origin", "same-origin");
        if (request.Headers.IfNoneMatch == file.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        var takesGzip = request.GetTypedHeaders().AcceptEncoding.Any(way => way.Value == "gzip" && way.Quality != 0);
        (var body, headers.ContentEncoding) = takesGzip ? (file.Gzip, "gzip") : (file.Plain, null);
        (response.ContentType, response.ContentLength) = (file.Type, body.Length);
        // Kestrel copies each write whole, so small pieces keep slow strangers from filling the memory.
        foreach (var piece in body.Chunk(4096))
            await response.Body.WriteAsync(piece);
    }

    private static Content Load(string name)
    {
        using var source = typeof(DashboardFiles).Assembly.GetManifestResourceStream(name)!;
        var plain = new byte[source.Length];
        source.ReadExactly(plain);
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal))
            gzip.Write(plain);
        return new(plain, packed.ToArray(), TypeOf(name), $"W/\"{Convert.ToHexString(SHA256.HashData(plain), 0, 8)}\"");
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html",
        ".js" => "text/javascript",
        ".css" => "text/css",
        ".json" => "application/json",
        ".svg" => "image/svg+xml",
        _ => "text/plain",
    } + "; charset=utf-8";

    private sealed record Content(byte[] Plain, byte[] Gzip, string Type, string Tag);
}
