using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Tests.Oci;

/// <summary>A registry in this process from which clients can pull. Tests can replace its responses by wrong
/// ones.</summary>
internal sealed class FaultyRegistry : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly Dictionary<string, FetchedManifest> _manifests = [];
    private readonly Dictionary<string, byte[]> _blobs = [];

    private FaultyRegistry(X509Certificate2? certificate)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            if (certificate is not null)
                port.UseHttps(certificate);
        }));
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    public string Address => new Uri(_application.Urls.First()).Authority;

    /// <summary>The requests in order, each as "METHOD path Range".</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>Called before each response. Returns true if it has sent a response itself.</summary>
    public Func<HttpContext, Task<bool>> Fault { get; set; } = _ => Task.FromResult(false);

    /// <param name="certificate">The certificate for TLS; null for plain HTTP.</param>
    public static async Task<FaultyRegistry> StartAsync(X509Certificate2? certificate = null)
    {
        var registry = new FaultyRegistry(certificate);
        await registry._application.StartAsync();
        return registry;
    }

    public ImageReference Reference(string name) => ImageReference.Parse($"{Address}/{name}");

    public ImageReference Add(string name, TestImage image)
    {
        foreach (var (digest, content) in image.Blobs)
            _blobs[digest.ToString()] = content;
        return Add(name, image.Manifest);
    }

    public ImageReference Add(string name, FetchedManifest manifest)
    {
        var reference = Reference(name);
        _manifests[$"{reference.Repository}/manifests/{reference.Identifier}"] = manifest;
        _manifests[$"{reference.Repository}/manifests/{manifest.Digest}"] = manifest;
        return reference;
    }

    public int Count(string part) => Requests.Count(r => r.Contains(part, StringComparison.Ordinal));

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private List<string> TagsOf(string repository) =>
    [
        .. _manifests.Keys.Where(m => m.StartsWith($"{repository}/manifests/", StringComparison.Ordinal))
            .Select(m => m[(m.LastIndexOf('/') + 1)..]).Where(t => !t.Contains(':')).Order(StringComparer.Ordinal),
    ];

    /// <summary>Sends a list of tags in pages of two, even if the client asks for more.</summary>
    private static async Task SendTagsAsync(HttpContext context, List<string> tags)
    {
        var last = context.Request.Query["last"].ToString();
        var rest = tags.Where(t => string.CompareOrdinal(t, last) > 0).ToList();
        if (rest.Count > 2)
            context.Response.Headers.Link = $"<{context.Request.Path}?n=2&last={rest[1]}>; rel=\"next\"";
        await Results.Json(new { name = "x", tags = rest.Take(2) }).ExecuteAsync(context);
    }

    private async Task AnswerAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!;
        Requests.Enqueue($"{context.Request.Method} {path} {context.Request.Headers.Range}");
        if (await Fault(context))
            return;
        if (path == "/v2/")
            return;
        if (path.EndsWith("/tags/list", StringComparison.Ordinal)
            && TagsOf(path["/v2/".Length..^"/tags/list".Length]) is { Count: > 0 } tags)
            await SendTagsAsync(context, tags);
        else if (_manifests.TryGetValue(path["/v2/".Length..], out var manifest))
            await Results.Bytes(manifest.Content, manifest.MediaType).ExecuteAsync(context);
        else if (_blobs.TryGetValue(path[(path.LastIndexOf('/') + 1)..], out var blob))
            await Results.Bytes(blob, "application/octet-stream", enableRangeProcessing: true).ExecuteAsync(context);
        else
            await Results.Json(new { errors = new[] { new { code = "NAME_UNKNOWN", message = "no such thing" } } }, statusCode: 404).ExecuteAsync(context);
    }
}
