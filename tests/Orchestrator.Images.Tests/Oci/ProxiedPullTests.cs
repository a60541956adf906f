using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Oci;

/// <summary>Pulls from a registry that only a proxy can reach, because no DNS knows its name.</summary>
public sealed class ProxiedPullTests : IAsyncLifetime
{
    private const string Login = "ann:s3cret";

    private static readonly TestImage s_image = TestImage.Of(TestImage.Tar(TestImage.FileEntry("f", "x")));
    private static readonly ImageReference s_reference = ImageReference.Parse("registry.test/some/image:1");

    private readonly X509Certificate2 _certificate = SelfSigned();
    private FaultyRegistry _registry = null!;
    private TestProxy _proxy = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _registry = await FaultyRegistry.StartAsync(_certificate);
        _registry.Add("some/image:1", s_image);
        _proxy = new TestProxy(_registry.Address, Login);
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _registry.DisposeAsync();
        _certificate.Dispose();
    }

    [Fact]
    public async Task An_image_comes_through_the_proxy()
    {
        using var client = Client($"HTTPS_PROXY=http://{Login}@{_proxy.Address}");
        Assert.Equal(s_image.Manifest.Digest, (await client.ResolveAsync(s_reference, null, Stop)).Digest);
        Assert.All(_proxy.Requests, r => Assert.Equal("CONNECT registry.test:443 HTTP/1.1", r));
        Assert.NotEmpty(_proxy.Requests);
    }

    [Fact]
    public async Task A_wrong_login_is_reported_without_the_password()
    {
        using var client = Client($"HTTPS_PROXY=http://ann:wr0ng@{_proxy.Address}");
        var error = await Assert.ThrowsAsync<RegistryException>(() => client.ResolveAsync(s_reference, null, Stop));
        Assert.Contains("407", error.Message, StringComparison.Ordinal);
        Assert.Contains(_proxy.Address, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("wr0ng", error.ToString(), StringComparison.Ordinal);
        Assert.Empty(_proxy.Requests);
    }

    [Fact]
    public async Task An_invalid_variable_stops_a_pull_with_its_name()
    {
        using var client = Client($"HTTPS_PROXY=gopher://{Login}@{_proxy.Address}");
        var error = await Assert.ThrowsAsync<RegistryException>(() => client.ResolveAsync(s_reference, null, Stop));
        Assert.Equal(
            $"image {s_reference}: HTTPS_PROXY is invalid; expected http://[USER:PASSWORD@]HOST:PORT", error.Message);
    }

    private RegistryClient Client(string variable) => new(new RegistryOptions
    {
        AttemptsMax = 1,
        Proxy = new EnvironmentProxy(
            name => variable.Split('=', 2) is [var set, var value] && set == name ? value : null),
        Connecting = handler => handler.SslOptions.RemoteCertificateValidationCallback =
            (_, shown, _, _) => shown?.GetCertHashString() == _certificate.Thumbprint,
    });

    private static X509Certificate2 SelfSigned()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=registry.test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
