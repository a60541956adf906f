using System.Net;
using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry;
using Orchestrator.Registry.Hosting;
using Orchestrator.Tests.Oci;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Pulls through a registry that caches another one.</summary>
[AfterGate]
public sealed class CacheTests : IAsyncLifetime
{
    private static readonly TestImage s_image = Image("first"), s_other = Image("second");

    private readonly ManualTime _time = new();
    private FaultyRegistry _upstream = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _upstream = await FaultyRegistry.StartAsync();
        _upstream.Add("team/app:1", s_image);
    }

    public ValueTask DisposeAsync() => _upstream.DisposeAsync();

    [Fact]
    public async Task Each_blob_comes_once_and_then_from_the_cache()
    {
        await using var cache = await StartAsync();
        _upstream.Fault = context =>
        {
            if (context.Request.Path.Value!.Contains("/manifests/", StringComparison.Ordinal))
                context.Response.Headers["Docker-Content-Digest"] = s_image.Manifest.Digest.ToString();
            return Task.FromResult(false);
        };
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => PullAsync(cache, "team/app:1", s_image)));
        foreach (var blob in s_image.Blobs.Keys)
            Assert.Equal(1, _upstream.Count($"GET /v2/team/app/blobs/{blob}"));
        Assert.Equal(1, _upstream.Count("GET /v2/team/app/manifests/"));
        Assert.Equal("1", await cache.ListAsync("/v2/team/app/tags/list", "tags"));
        Assert.Equal("team/app", await cache.ListAsync("/v2/_catalog", "repositories"));
    }

    [Fact]
    public async Task All_tags_of_the_other_registry_are_listed()
    {
        await using var cache = await StartAsync();
        for (var tag = 2; tag <= 5; tag++)
            _upstream.Add($"team/app:{tag}", s_other);
        Assert.Equal("1,2,3,4,5", await cache.ListAsync("/v2/team/app/tags/list", "tags"));
        Assert.Equal("3,4", await cache.ListAsync("/v2/team/app/tags/list?n=2&last=2", "tags"));
        Assert.Equal(3, _upstream.Count("/tags/list"));
        await cache.RefusesAsync("404 NAME_UNKNOWN", HttpMethod.Get, "/v2/team/none/tags/list");
        _time.Advance(TimeSpan.FromMinutes(2));
        _upstream.Add("team/app:6", s_other);
        Assert.Equal("1,2,3,4,5,6", await cache.ListAsync("/v2/team/app/tags/list", "tags"));
    }

    [Fact]
    public async Task Only_cached_tags_are_listed_while_the_other_registry_is_off()
    {
        await using var cache = await StartAsync();
        _upstream.Add("team/app:2", s_other);
        await PullAsync(cache, "team/app:1", s_image);
        await _upstream.DisposeAsync();
        Assert.Equal("1", await cache.ListAsync("/v2/team/app/tags/list", "tags"));
        await cache.RefusesAsync("503 UNAVAILABLE", HttpMethod.Get, "/v2/team/other/tags/list");
    }

    [Fact]
    public async Task A_tag_is_requested_again_after_a_minute()
    {
        await using var cache = await StartAsync();
        await PullAsync(cache, "team/app:1", s_image);
        _upstream.Add("team/app:1", s_other);
        await PullAsync(cache, "team/app:1", s_image);
        _time.Advance(TimeSpan.FromMinutes(2));
        await PullAsync(cache, "team/app:1", s_other);
    }

    [Fact]
    public async Task Cached_images_stay_available_while_the_other_registry_is_off()
    {
        await using var cache = await StartAsync();
        await PullAsync(cache, "team/app:1", s_image);
        _time.Advance(TimeSpan.FromDays(1));
        await _upstream.DisposeAsync();
        await PullAsync(cache, "team/app:1", s_image);
        await cache.RefusesAsync("503 UNAVAILABLE", HttpMethod.Get, "/v2/team/app/manifests/2");
    }

    [Theory]
    [InlineData(401, "403 DENIED")]
    [InlineData(404, "404 MANIFEST_UNKNOWN")]
    [InlineData(429, "429 TOOMANYREQUESTS")]
    [InlineData(500, "503 UNAVAILABLE")]
    public async Task A_refusal_of_the_other_registry_reaches_the_client(int status, string expected)
    {
        await using var cache = await StartAsync();
        _upstream.Fault = async context =>
        {
            await Results.Json(new { errors = new[] { new { code = "X", message = "no" } } }, statusCode: status)
                .ExecuteAsync(context);
            return true;
        };
        await cache.RefusesAsync(expected, HttpMethod.Get, "/v2/team/app/manifests/1");
        await cache.RefusesAsync(
            expected.Replace("MANIFEST", "BLOB", StringComparison.Ordinal), HttpMethod.Get,
            $"/v2/team/app/blobs/{s_image.Layers[0]}");
        _upstream.Fault = _ => Task.FromResult(false);
        await PullAsync(cache, "team/app:1", s_image);
    }

    [Fact]
    public async Task A_corrupt_layer_is_not_cached()
    {
        await using var cache = await StartAsync();
        var layer = s_image.Layers[0];
        _upstream.Fault = async context =>
        {
            var isLayer = context.Request.Path.Value!.EndsWith(layer.Hex, StringComparison.Ordinal);
            if (isLayer)
                await Results.Bytes(new byte[s_image.Blobs[layer].Length]).ExecuteAsync(context);
            return isLayer;
        };
        await Assert.ThrowsAnyAsync<Exception>(() => PullAsync(cache, "team/app:1", s_image));
        _upstream.Fault = _ => Task.FromResult(false);
        await PullAsync(cache, "team/app:1", s_image);
    }

    [Fact]
    public async Task A_client_receives_a_layer_while_it_arrives()
    {
        await using var cache = await StartAsync();
        var layer = s_image.Layers[0];
        var content = s_image.Blobs[layer];
        var isSeen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _upstream.Fault = async context =>
        {
            if (!HttpMethods.IsGet(context.Request.Method))
                return false;
            context.Response.ContentLength = content.Length;
            await context.Response.Body.WriteAsync(content.AsMemory(0, 1000));
            await context.Response.Body.FlushAsync();
            await isSeen.Task.WaitAsync(Stop);
            await context.Response.Body.WriteAsync(content.AsMemory(1000));
            return true;
        };
        using var response = await cache.Client.GetAsync(
            new Uri($"/v2/team/app/blobs/{layer}", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, Stop);
        await using var body = await response.Content.ReadAsStreamAsync(Stop);
        var received = new byte[content.Length];
        await body.ReadExactlyAsync(received.AsMemory(0, 1000), Stop);
        isSeen.SetResult();
        await body.ReadExactlyAsync(received.AsMemory(1000), Stop);
        Assert.Equal(content, received);
    }

    [Fact]
    public async Task A_layer_that_is_not_stored_yet_needs_no_further_answer_of_the_other_registry()
    {
        await using var cache = await StartAsync();
        var content = s_image.Blobs[s_image.Layers[0]];
        var layer = new Uri($"/v2/team/app/blobs/{s_image.Layers[0]}", UriKind.Relative);
        var mayEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _upstream.Fault = async context =>
        {
            if (!HttpMethods.IsGet(context.Request.Method))
                return false;
            context.Response.ContentLength = content.Length;
            await context.Response.Body.WriteAsync(content.AsMemory(0, 1000));
            await mayEnd.Task.WaitAsync(context.RequestAborted);
            await context.Response.Body.WriteAsync(content.AsMemory(1000));
            return true;
        };
        using var first = await cache.Client.GetAsync(layer, HttpCompletionOption.ResponseHeadersRead, Stop);
        _upstream.Fault = context =>
        {
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            return Task.FromResult(true);
        };
        using var second = await cache.Client.GetAsync(layer, HttpCompletionOption.ResponseHeadersRead, Stop);
        mayEnd.SetResult();
        Assert.Equal(HttpStatusCode.OK, second.StatusCode);
        Assert.Equal(content, await second.Content.ReadAsByteArrayAsync(Stop));
    }

    [Fact]
    public async Task A_client_waits_while_a_download_starts_over()
    {
        await using var cache = await StartAsync();
        var layer = s_image.Layers[0];
        var content = s_image.Blobs[layer];
        var isSeen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _upstream.Fault = async context =>
        {
            if (!HttpMethods.IsGet(context.Request.Method))
                return false;
            // This registry sends no ranges, so the second request gets the whole layer again.
            context.Response.ContentLength = content.Length;
            await context.Response.Body.WriteAsync(content.AsMemory(0, 1000));
            await context.Response.Body.FlushAsync();
            if (isSeen.Task.IsCompleted)
                await context.Response.Body.WriteAsync(content.AsMemory(1000));
            else
            {
                await isSeen.Task.WaitAsync(Stop);
                context.Abort();
            }
            return true;
        };
        using var response = await cache.Client.GetAsync(
            new Uri($"/v2/team/app/blobs/{layer}", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, Stop);
        await using var body = await response.Content.ReadAsStreamAsync(Stop);
        var received = new byte[content.Length];
        await body.ReadExactlyAsync(received.AsMemory(0, 1000), Stop);
        isSeen.SetResult();
        await body.ReadExactlyAsync(received.AsMemory(1000), Stop);
        Assert.Equal(content, received);
    }

    [Fact]
    public async Task The_content_that_was_not_used_for_longest_is_removed()
    {
        _upstream.Add("team/app:2", s_other);
        var size = s_image.Blobs[s_image.Layers[0]].Length;
        await using var cache = await StartAsync(bytesMax: size * 3 / 2);
        var files = new[] { s_image, s_other }
            .Select(i => Path.Combine(cache.Data, "cache", "blobs", "sha256", i.Layers[0].Hex)).ToArray();
        await PullAsync(cache, "team/app:1", s_image);
        await ExistsAsync(files[0]);
        _time.Advance(TimeSpan.FromHours(1));
        await PullAsync(cache, "team/app:2", s_other);
        await ExistsAsync(files[1]);
        cache.Clean();
        Assert.Equal([false, true], files.Select(File.Exists));
        await PullAsync(cache, "team/app:1", s_image);
    }

    [Fact]
    public async Task Nobody_can_push_to_a_cache()
    {
        await using var cache = await StartAsync();
        await cache.RefusesAsync("403 DENIED", HttpMethod.Post, "/v2/team/app/blobs/uploads/");
        Assert.Equal(HttpStatusCode.Forbidden, await cache.StatusAsync(HttpMethod.Delete, "/v2/team/app/manifests/1"));
    }

    [Fact]
    public async Task The_login_of_the_file_is_used_at_the_other_registry()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "ann:s:cret\n", Stop);
        _upstream.Fault = context =>
        {
            var login = "Basic " + Convert.ToBase64String("ann:s:cret"u8);
            var isAuthorized = context.Request.Headers.Authorization == login;
            if (!isAuthorized)
                (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"x\"");
            return Task.FromResult(!isAuthorized);
        };
        await using (var cache = await StartAsync(login: file))
            await PullAsync(cache, "team/app:1", s_image);
        await File.WriteAllTextAsync(file, "secret", Stop);
        var options = DirectoryTestRegistry.Options(file + ".data") with { Cache = Options(1 << 30, file) };
        var error = await Assert.ThrowsAsync<RegistryStartException>(
            () => RegistryServer.StartAsync(options, TestRegistry.Loggers));
        Assert.Contains($"{file}:1: expected USER:PASSWORD", error.Message, StringComparison.Ordinal);
        File.Delete(file);
    }

    private static TestImage Image(string name)
    {
        var noise = new byte[200_000];
        new Random(name.Length).NextBytes(noise);
        return TestImage.Of(TestImage.Tar(TestImage.FileEntry(name, Convert.ToHexString(noise))));
    }

    private Task<DirectoryTestRegistry> StartAsync(long bytesMax = 1 << 30, string? login = null) =>
        DirectoryTestRegistry.StartAsync(time: _time, cache: Options(bytesMax, login));

    private CacheOptions Options(long bytesMax, string? login) => new()
    {
        Upstream = RegistryAddress.Parse($"http://{_upstream.Address}")!, BytesMax = bytesMax, Login = login,
    };

    // The client has the layer before the cache has written it to the disk.
    private static async Task ExistsAsync(string file)
    {
        await Wait.UntilAsync(() => File.Exists(file));
    }

    private static async Task PullAsync(DirectoryTestRegistry cache, string name, TestImage expected)
    {
        using var client = new RegistryClient(new RegistryOptions { AttemptsMax = 1 });
        var reference = ImageReference.Parse($"{cache.Address.Authority}/{name}");
        var image = await client.ResolveAsync(reference, null, Stop);
        Assert.Equal(expected.Manifest.Digest, image.Digest);
        var layer = new MemoryStream();
        await client.DownloadBlobAsync(reference, image.Manifest.Layers[0], layer, null, Stop);
        Assert.Equal(expected.Blobs[expected.Layers[0]], layer.ToArray());
    }
}
