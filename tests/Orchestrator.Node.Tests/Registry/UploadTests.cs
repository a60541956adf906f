using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Oci;
using Orchestrator.Registry;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Pushes blobs in each way that the specification has.</summary>
public abstract class UploadTests(bool isCluster)
{
    private static readonly byte[] s_blob = Encoding.UTF8.GetBytes("0123456789");

    private static readonly Digest s_digest = Digest.Of(s_blob);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_blob_is_pushed_by_post_and_put()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var upload = await registry.BeginAsync("a");
        using var response = await registry.SendAsync(HttpMethod.Put, $"{upload}?digest={s_digest}", s_blob);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        Assert.Equal(s_blob, await registry.Client.GetByteArrayAsync(response.Headers.Location, Stop));
    }

    [Fact]
    public async Task A_blob_is_pushed_in_chunks_and_the_status_tells_where_to_continue()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var upload = await registry.BeginAsync("a");
        using var first = await registry.SendAsync(HttpMethod.Patch, upload, s_blob[..4], ("Content-Range", "0-3"));
        Assert.Equal((HttpStatusCode.Accepted, "0-3"), (first.StatusCode, first.Headers.GetValues("Range").Single()));

        foreach (var (range, expected) in new[]
        {
            ("5-9", "416 BLOB_UPLOAD_INVALID"), ("bytes 4-9/10", "400 BLOB_UPLOAD_INVALID"),
            ("4-20", "400 SIZE_INVALID"),
        })
            await registry.RefusesAsync(expected, HttpMethod.Patch, upload, s_blob[4..], ("Content-Range", range));
        using var status = await registry.SendAsync(HttpMethod.Get, upload);
        Assert.Equal(HttpStatusCode.NoContent, status.StatusCode);
        Assert.Equal("0-3", status.Headers.GetValues("Range").Single());

        using var last = await registry.SendAsync(
            HttpMethod.Put, $"{upload}?digest={s_digest}", s_blob[4..], ("Content-Range", "4-9"));
        Assert.Equal(HttpStatusCode.Created, last.StatusCode);
        await registry.RefusesAsync("404 BLOB_UPLOAD_UNKNOWN", HttpMethod.Get, upload);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Content_with_another_digest_is_refused_and_not_kept(bool isWhole)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var method = isWhole ? HttpMethod.Post : HttpMethod.Put;
        var upload = isWhole ? "/v2/a/blobs/uploads/" : await registry.BeginAsync("a");
        await registry.RefusesAsync("400 DIGEST_INVALID", method, $"{upload}?digest={s_digest}", s_blob[1..]);
        await registry.RefusesAsync("404 BLOB_UNKNOWN", HttpMethod.Get, $"/v2/a/blobs/{s_digest}");
        Assert.Empty(Directory.GetFiles(registry.Unfinished));
    }

    [Fact]
    public async Task Sha512_is_supported_and_other_algorithms_are_refused()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var digest = Digest.FromHash(SHA512.HashData(s_blob));
        using var begun = await registry.SendAsync(HttpMethod.Post, "/v2/a/blobs/uploads/?digest-algorithm=sha512");
        var address = $"{begun.Headers.Location}?digest={digest}";
        using var response = await registry.SendAsync(HttpMethod.Put, address, s_blob);
        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
        await registry.RefusesAsync("400 DIGEST_INVALID", HttpMethod.Post, "/v2/a/blobs/uploads/?digest-algorithm=md5");
        await registry.RefusesAsync("400 DIGEST_INVALID", HttpMethod.Put, await registry.BeginAsync("a"), s_blob);
    }

    [Fact]
    public async Task A_cancelled_upload_is_gone()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var upload = await registry.BeginAsync("a");
        using var response = await registry.SendAsync(HttpMethod.Delete, upload);
        Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
        await registry.RefusesAsync("404 BLOB_UPLOAD_UNKNOWN", HttpMethod.Patch, upload, s_blob);
    }

    [Fact]
    public async Task An_upload_belongs_to_its_repository()
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var upload = (await registry.BeginAsync("a")).Replace("/a/", "/b/", StringComparison.Ordinal);
        await registry.RefusesAsync("404 BLOB_UPLOAD_UNKNOWN", HttpMethod.Get, upload);
    }

    [Theory]
    [InlineData("&from=a", HttpStatusCode.Created)]
    [InlineData("", HttpStatusCode.Created)]
    [InlineData("&from=other", HttpStatusCode.Accepted)]
    public async Task A_blob_is_mounted_from_another_repository(string from, HttpStatusCode expected)
    {
        await using var registry = await TestRegistry.StartAsync(isCluster);
        var blob = await registry.PushBlobAsync("a", "mounted");
        var address = $"/v2/b/blobs/uploads/?mount={blob.Digest}{from}";
        using var response = await registry.SendAsync(HttpMethod.Post, address);
        Assert.Equal(expected, response.StatusCode);
        using var found = await registry.SendAsync(HttpMethod.Head, $"/v2/b/blobs/{blob.Digest}");
        Assert.Equal(expected == HttpStatusCode.Created, found.IsSuccessStatusCode);
    }

    [Fact]
    public async Task The_size_of_a_blob_and_the_number_of_uploads_are_limited()
    {
        var limits = new RegistryLimits { BlobBytesMax = 5, UploadsMax = 1 };
        await using var registry = await TestRegistry.StartAsync(isCluster, limits);
        var upload = await registry.BeginAsync("a");
        using var refused = await registry.SendAsync(HttpMethod.Post, "/v2/a/blobs/uploads/");
        await TestRegistry.RefusedAsync("429 TOOMANYREQUESTS", refused);
        Assert.NotNull(refused.Headers.RetryAfter);
        await registry.SendAsync(HttpMethod.Patch, upload, s_blob[..5]);
        await registry.RefusesAsync("413 SIZE_INVALID", HttpMethod.Patch, upload, s_blob[5..]);
        Assert.Empty(Directory.GetFiles(registry.Unfinished));
    }

    [Fact]
    public async Task An_unused_upload_expires()
    {
        var time = new ManualTime();
        await using var registry = await TestRegistry.StartAsync(isCluster, time: time);
        var upload = await registry.BeginAsync("a");
        registry.Clean();
        Assert.Equal(HttpStatusCode.NoContent, (await registry.SendAsync(HttpMethod.Get, upload)).StatusCode);
        time.Advance(new RegistryLimits().UploadLife + TimeSpan.FromSeconds(1));
        registry.Clean();
        await registry.RefusesAsync("404 BLOB_UPLOAD_UNKNOWN", HttpMethod.Get, upload);
        Assert.Empty(Directory.GetFiles(registry.Unfinished));
    }

    [Fact]
    public async Task A_silent_client_is_refused_and_its_upload_can_continue()
    {
        var limits = new RegistryLimits { IdleTimeout = TimeSpan.FromSeconds(1.1) };
        await using var registry = await TestRegistry.StartAsync(isCluster, limits);
        var upload = await registry.BeginAsync("a");
        using var client = new TcpClient();
        var login = registry.Client.DefaultRequestHeaders.Authorization is { } user ? $"Authorization: {user}\r\n" : "";
        await client.ConnectAsync(registry.Address.Host, registry.Address.Port, Stop);
        var request = $"PATCH {upload} HTTP/1.1\r\nHost: x\r\n{login}Content-Length: 10\r\n\r\n0123";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), Stop);
        using var answer = new StreamReader(client.GetStream());
        Assert.Contains("408", await answer.ReadLineAsync(Stop), StringComparison.Ordinal);

        using var status = await registry.SendAsync(HttpMethod.Get, upload);
        Assert.Equal("0-3", status.Headers.GetValues("Range").Single());
        using var last = await registry.SendAsync(HttpMethod.Put, $"{upload}?digest={s_digest}", s_blob[4..]);
        Assert.Equal(HttpStatusCode.Created, last.StatusCode);
    }

    public sealed class OfDirectory() : UploadTests(isCluster: false);

    public sealed class OfCluster() : UploadTests(isCluster: true);
}
