using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class RegistryMirrorTests : IAsyncLifetime
{
    private static readonly TestImage s_image =
        TestImage.Of(TestImage.Tar(TestImage.FileEntry("f", new string('x', 300_000))));

    private FaultyRegistry _registry = null!, _mirror = null!;
    private ImageReference _image = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        (_registry, _mirror) = (await FaultyRegistry.StartAsync(), await FaultyRegistry.StartAsync());
        _image = _registry.Add("some/image:1", s_image);
    }

    public async ValueTask DisposeAsync()
    {
        await _registry.DisposeAsync();
        await _mirror.DisposeAsync();
    }

    [Theory]
    [InlineData("docker.io=https://mirror.lan", "docker.io", "https://mirror.lan/", "")]
    [InlineData("https://mirror.lan:5000/", "docker.io", "https://mirror.lan:5000/", "")]
    [InlineData("lan:5000=http://10.0.0.1/v2/proxy/hub", "lan:5000", "http://10.0.0.1/", "proxy/hub/")]
    [InlineData("index.docker.io=https://mirror.lan/v2/", "docker.io", "https://mirror.lan/", "")]
    public void A_mirror_has_a_registry_an_address_and_a_path(
        string text, string registry, string address, string prefix)
    {
        var expected = new RegistryMirror(registry, new RegistryAddress(new Uri(address), prefix));
        Assert.Equal(expected, RegistryMirror.Parse(text));
    }

    [Theory]
    [InlineData("http://harbor/proxy", "harbor:80")]
    [InlineData("https://harbor", "harbor:443")]
    [InlineData("https://mirror.lan", "mirror.lan")]
    [InlineData("http://[fd00::1]:5000", "[fd00::1]:5000")]
    public void Images_at_an_address_name_its_server(string address, string registry)
    {
        var name = RegistryAddress.Parse(address)!.Registry;
        Assert.Equal(registry, name);
        Assert.Equal(registry, ImageReference.Parse($"{name}/team/app").Registry);
    }

    [Theory]
    [InlineData("")]
    [InlineData("mirror.lan")]
    [InlineData("docker.io=mirror.lan")]
    [InlineData("docker.io=ftp://mirror.lan")]
    [InlineData("docker.io=https://user:secret@mirror.lan")]
    [InlineData("docker.io=https://mirror.lan/?a=b")]
    [InlineData("docker.io=https://mirror.lan/UPPER")]
    [InlineData("docker.io/library=https://mirror.lan")]
    [InlineData("=https://mirror.lan")]
    public void Other_text_is_no_mirror(string text) => Assert.Null(RegistryMirror.Parse(text));

    [Fact]
    public async Task Only_the_mirror_is_asked_if_it_has_the_image()
    {
        _mirror.Add("proxy/some/image:1", s_image);
        using var client = Client(Mirror(_mirror, "/proxy"));
        await PullAsync(client);
        Assert.Equal(s_image.Manifest.Digest, await client.FindDigestAsync(_image, Stop));
        Assert.Empty(_registry.Requests);
    }

    [Theory]
    [InlineData(401)]
    [InlineData(404)]
    [InlineData(429)]
    [InlineData(500)]
    [InlineData(200)]
    public async Task A_failed_mirror_is_skipped(int status)
    {
        _mirror.Fault = async context =>
        {
            await Results.Text("<html>", "text/html", statusCode: status).ExecuteAsync(context);
            return true;
        };
        using var client = Client(Mirror(_mirror));
        await PullAsync(client);
        // Each layer would wait otherwise.
        Assert.Equal(status is 429 or 500 ? 1 : 3, _mirror.Requests.Count);
    }

    [Fact]
    public async Task The_next_mirror_follows_one_that_is_off()
    {
        var off = await FaultyRegistry.StartAsync();
        var mirrors = new[] { Mirror(off), Mirror(_mirror) };
        await off.DisposeAsync();
        _mirror.Add("some/image:1", s_image);
        using var client = Client(mirrors);
        await PullAsync(client);
        Assert.Empty(_registry.Requests);
    }

    [Fact]
    public async Task The_registry_continues_after_a_mirror_with_wrong_content()
    {
        _mirror.Add("some/image:1", s_image);
        _mirror.Fault = async context =>
        {
            if (!context.Request.Path.Value!.Contains("/blobs/", StringComparison.Ordinal))
                return false;
            var digest = Digest.Parse(context.Request.Path.Value.Split('/')[^1]);
            await Results.Bytes(new byte[s_image.Blobs[digest].Length]).ExecuteAsync(context);
            return true;
        };
        using var client = Client(Mirror(_mirror));
        await PullAsync(client);
        Assert.Equal(2, _registry.Requests.Count);
    }

    [Fact]
    public async Task The_registry_continues_where_a_mirror_broke_off()
    {
        var layer = s_image.Layers[0];
        var content = s_image.Blobs[layer];
        var arrived = new Arrival(content.Length / 2);
        _mirror.Fault = async context =>
        {
            context.Response.ContentLength = content.Length;
            await context.Response.Body.WriteAsync(content.AsMemory(0, content.Length / 2));
            await context.Response.Body.FlushAsync();
            await arrived.Task.WaitAsync(Stop);
            context.Abort();
            return true;
        };
        using var client = Client(Mirror(_mirror));
        await using var file = new FileStream(
            Path.GetTempFileName(), FileMode.Create, FileAccess.ReadWrite, FileShare.Read, 0,
            FileOptions.DeleteOnClose);
        await using var destination = new ArrivingBlobStream(file);
        await client.DownloadBlobAsync(
            _image, new Descriptor { Digest = layer, Size = content.Length }, destination, arrived, Stop);
        file.Position = 0;
        var received = new byte[content.Length];
        await file.ReadExactlyAsync(received, Stop);
        Assert.Equal(content, received);
        Assert.EndsWith($" bytes={content.Length / 2}-", Assert.Single(_registry.Requests), StringComparison.Ordinal);
    }

    [Fact]
    public async Task If_all_fail_the_error_names_the_registry_and_the_mirror()
    {
        var missing = _registry.Reference("missing:1");
        using var client = Client(Mirror(_mirror));
        var error = await Assert.ThrowsAsync<RegistryException>(() => client.ResolveAsync(missing, null, Stop));
        Assert.Equal((RegistryFailure.NotFound, missing), (error.Failure, error.Image));
        Assert.StartsWith(
            $"image {missing}: its mirror failed (image {_mirror.Address}/missing:1: not found", error.Message,
            StringComparison.Ordinal);
        Assert.True(error.IsMissing);
    }

    [Fact]
    public async Task Each_server_gets_its_own_login_only()
    {
        var logins = new List<string>();
        _mirror.Fault = AskForLogin;
        _registry.Fault = AskForLogin;
        using var client = new RegistryClient(new RegistryOptions
        {
            Mirrors = [Mirror(_mirror)],
            FindCredentials = (name, _) =>
                new(new RegistryCredentials(name == _mirror.Address ? "mirror" : "registry", "x")),
        });
        await PullAsync(client);
        Assert.Equal(["mirror", "registry"], logins.Distinct());

        Task<bool> AskForLogin(HttpContext context)
        {
            var isMirror = context.Request.Host.Value == _mirror.Address;
            var shown = context.Request.Headers.Authorization.ToString();
            if (shown.Length == 0)
                (context.Response.StatusCode, context.Response.Headers.WWWAuthenticate) = (401, "Basic realm=\"x\"");
            else
            {
                var login = Convert.FromBase64String(shown["Basic ".Length..]);
                var name = System.Text.Encoding.UTF8.GetString(login).Split(':')[0];
                Assert.Equal(isMirror ? "mirror" : "registry", name);
                lock (logins)
                    logins.Add(name);
            }
            return Task.FromResult(shown.Length == 0);
        }
    }

    [Fact]
    public async Task Pushes_do_not_use_mirrors()
    {
        using var client = Client(Mirror(_mirror));
        await client.PushBlobAsync(
            _image, new Descriptor { Digest = s_image.Layers[0], Size = 1 }, () => new MemoryStream([1]), null, Stop);
        Assert.Empty(_mirror.Requests);
    }

    private async Task PullAsync(RegistryClient client)
    {
        var image = await client.ResolveAsync(_image, null, Stop);
        Assert.Equal(s_image.Manifest.Digest, image.Digest);
        var layer = new MemoryStream();
        await client.DownloadBlobAsync(_image, image.Manifest.Layers[0], layer, null, Stop);
        Assert.Equal(s_image.Blobs[s_image.Layers[0]], layer.ToArray());
    }

    private sealed class Arrival(long bytes) : IProgress<long>
    {
        private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Task => _arrived.Task;

        public void Report(long value)
        {
            if (value >= bytes)
                _arrived.TrySetResult();
        }
    }

    private RegistryMirror Mirror(FaultyRegistry mirror, string path = "") =>
        RegistryMirror.Parse($"{_registry.Address}=http://{mirror.Address}{path}")!;

    private static RegistryClient Client(params RegistryMirror[] mirrors) =>
        new(new RegistryOptions { Mirrors = mirrors, RetryDelay = TimeSpan.FromMilliseconds(1) });
}
