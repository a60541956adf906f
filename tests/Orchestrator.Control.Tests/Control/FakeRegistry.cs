using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Oci;
using OciDigest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Control;

/// <summary>A registry on loopback with one image without layers, for every tag of the repository "app".</summary>
internal sealed class FakeRegistry : IAsyncDisposable
{
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";
    private readonly WebApplication _app;

    private FakeRegistry(WebApplication app) => _app = app;

    public string Address { get; private set; } = "";

    /// <summary>The "user:password" that is needed to pull; null if none is needed.</summary>
    public string? Guard { get; set; }

    /// <summary>The status of every response, such as 429. 0 if it never answers; null for normal responses.</summary>
    public int? Refusal { get; set; }

    /// <summary>True if the image was deleted.</summary>
    public bool IsEmpty { get; set; }

    /// <summary>The requests for manifests and blobs so far, such as "GET /v2/app/manifests/1".</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>If true, the tag of <see cref="Image"/> names the index, and so has another digest.</summary>
    public bool HasMovedTag { get; set; }

    /// <summary>The address of another registry that gets all requests for images.</summary>
    public string? RedirectsTo { get; set; }

    public string Image => $"{Address}/app:1";

    public string Digest { get; private set; } = "";

    /// <summary>The architectures for which an index under the tag "index" lists the image.</summary>
    public IReadOnlyList<string> Architectures { get; set; } = [];

    public string IndexDigest => DigestOf(Index.Content);

    private FetchedManifest Index => OciDocuments.WriteIndex(Architectures.Select(
        name => (new Platform("linux", name), OciDigest.Of(Manifest), Manifest.LongLength)));

    public static async Task<FakeRegistry> StartAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var registry = new FakeRegistry(app);
        app.Run(registry.AnswerAsync);
        await app.StartAsync();
        var url = app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();
        registry.Address = new Uri(url).Authority;
        registry.Digest = DigestOf(Manifest);
        return registry;
    }

    public async ValueTask DisposeAsync() => await _app.DisposeAsync();

    private static byte[] Config { get; } = Encoding.UTF8.GetBytes(
        """{"architecture":"amd64","os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":[]}}""");

    private static byte[] Manifest { get; } = Encoding.UTF8.GetBytes(
        $$"""{"schemaVersion":2,"mediaType":"{{ManifestType}}","config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{DigestOf(Config)}}","size":{{Config.Length}}},"layers":[]}""");

    private async Task AnswerAsync(HttpContext context)
    {
        if (Guard is not null && context.Request.Headers.Authorization != "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(Guard)))
        {
            (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"test\"");
            return;
        }
        var path = context.Request.Path.Value!;
        if (path == "/v2/")
            return;
        Requests.Enqueue($"{context.Request.Method} {path}");
        if (RedirectsTo is { } other)
        {
            context.Response.Redirect($"http://{other}{path}");
            return;
        }
        if (Refusal is 0)
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        if (Refusal is { } refusal)
        {
            context.Response.StatusCode = refusal;
            return;
        }
        var (found, type) = IsEmpty ? (null, "")
            : path == "/v2/app/manifests/index" || path.EndsWith(IndexDigest, StringComparison.Ordinal)
                || (HasMovedTag && path == "/v2/app/manifests/1")
                ? (Index.Content, Index.MediaType)
            : path.StartsWith("/v2/app/manifests/", StringComparison.Ordinal) ? (Manifest, ManifestType)
            : path == $"/v2/app/blobs/{DigestOf(Config)}" ? (Config, "application/octet-stream")
            : (null, "");
        context.Response.StatusCode = found is null ? 404 : 200;
        if (found is null)
        {
            if (HttpMethods.IsGet(context.Request.Method))
                await context.Response.WriteAsync(
                    """{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}""");
            return;
        }
        context.Response.ContentType = type;
        context.Response.ContentLength = found.Length;
        context.Response.Headers["Docker-Content-Digest"] = DigestOf(found);
        if (HttpMethods.IsGet(context.Request.Method))
            await context.Response.Body.WriteAsync(found);
    }

    private static string DigestOf(byte[] content) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(content));
}
