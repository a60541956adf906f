using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class HostedRegistryTests : IAsyncLifetime
{
    private static readonly TestImage s_image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("f", "x")));
    private readonly RegistryClient _client;
    private FaultyRegistry _registry = null!;
    private ImageReference _image = null!;
    private RegistryCredentials? _login;

    public HostedRegistryTests() => _client = new RegistryClient(Options);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private RegistryOptions Options => new RegistryOptions
    {
        RetryDelay = TimeSpan.FromMilliseconds(1), FindCredentials = (_, _) => ValueTask.FromResult(_login),
    };

    public async ValueTask InitializeAsync()
    {
        _registry = await FaultyRegistry.StartAsync();
        _image = _registry.Add($"{DockerHubMock.Repository}:1", s_image);
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return _registry.DisposeAsync();
    }

    [Fact]
    public async Task A_tag_at_Docker_Hub_is_resolved_without_a_pull()
    {
        var hub = new DockerHubMock(_registry);
        var guard = _registry.Fault;
        _registry.Fault = context =>
        {
            context.Response.Headers["Docker-Content-Digest"] = s_image.Manifest.Digest.ToString();
            return guard(context);
        };

        Assert.Equal((s_image.Manifest.Digest, 100), (await _client.FindDigestAsync(_image, Stop), hub.PullsLeft));
    }

    [Fact]
    public async Task A_mistyped_name_may_be_missing_or_private()
    {
        _ = new DockerHubMock(_registry);

        Assert.EndsWith(
            $"the repository does not exist, or needs `orc login {_registry.Address}`",
            await RefusalAsync(_registry.Reference("library/ap:1")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_expired_login_is_named_even_for_a_public_image()
    {
        (_, _login) = (new DockerHubMock(_registry), new RegistryCredentials(DockerHubMock.User, "expired"));

        Assert.EndsWith(
            "the registry refuses the login of ada: 401 Unauthorized (incorrect username or password); "
            + $"renew it with `orc login {_registry.Address}`",
            await RefusalAsync(_image), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_limit_of_pulls_is_explained_and_not_waited_for()
    {
        _ = new DockerHubMock(_registry) { PullsLeft = 0 };

        var refusal = await RefusalAsync(_image);

        Assert.Contains("You have reached your unauthenticated pull rate limit", refusal, StringComparison.Ordinal);
        Assert.Contains("it allows 100 pulls in 6 h", refusal, StringComparison.Ordinal);
        Assert.Matches("`orc login .*--registry-mirror", refusal);
        Assert.Equal(1, _registry.Count($"GET /v2/{DockerHubMock.Repository}/manifests"));
    }

    [Fact]
    public async Task A_new_password_works_at_once_after_the_old_one_has_expired()
    {
        var ecr = new EcrMock(_registry);
        _login = new RegistryCredentials(EcrMock.User, ecr.Password);
        await _client.ResolveAsync(_image, null, Stop);
        ecr.Password = "second";
        Assert.Matches("token has expired.*`orc login", await RefusalAsync(_image));

        _login = new RegistryCredentials(EcrMock.User, ecr.Password);
        await _client.ResolveAsync(_image, null, Stop);
        _login = new RegistryCredentials(EcrMock.User, ecr.Password = "third");

        Assert.Equal(s_image.Manifest.Digest, (await _client.ResolveAsync(_image, null, Stop)).Digest);
    }

    [Fact]
    public async Task A_short_rate_limit_is_waited_out()
    {
        var ecr = new EcrMock(_registry);
        _login = new RegistryCredentials(EcrMock.User, ecr.Password);
        ecr.Limit(12);

        Assert.Equal(s_image.Manifest.Digest, await _client.FindDigestAsync(_image, Stop));
    }

    [Fact]
    public async Task A_rate_limit_that_does_not_end_is_reported()
    {
        var ecr = new EcrMock(_registry);
        _login = new RegistryCredentials(EcrMock.User, ecr.Password);
        ecr.Limit(int.MaxValue);

        Assert.Contains("Rate exceeded", await RefusalAsync(_image), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cache_may_fetch_a_whole_layer_before_it_answers()
    {
        var idle = TimeSpan.FromSeconds(1);
        using var client = new RegistryClient(Options with { IdleTimeout = idle, AttemptsMax = 1 });
        _registry.Fault = async context =>
        {
            await Task.Delay(idle * 1.5, context.RequestAborted);
            return false;
        };
        var (layer, received) = (s_image.Blobs[s_image.Layers[0]], new MemoryStream());

        await client.DownloadBlobAsync(
            _image, new Descriptor { Digest = s_image.Layers[0], Size = layer.Length }, received, null, Stop);

        Assert.Equal(layer, received.ToArray());
    }

    private async Task<string> RefusalAsync(ImageReference image) =>
        (await Assert.ThrowsAsync<RegistryException>(() => _client.FindDigestAsync(image, Stop))).Message;
}
