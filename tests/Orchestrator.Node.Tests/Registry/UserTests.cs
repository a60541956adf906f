using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Passwords;
using Orchestrator.Registry;
using Orchestrator.Registry.Hosting;
using Orchestrator.Registry.Users;
using Xunit;

namespace Orchestrator.Tests.Registry;

/// <summary>Logs in over TLS, and revokes users.</summary>
[AfterGate]
public sealed class UserTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-registry-users-");

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private string Users => Path.Combine(_directory.FullName, "users");

    private string Certificate => Path.Combine(_directory.FullName, "cert.pem");

    private string Key => Path.Combine(_directory.FullName, "key.pem");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task Users_log_in_over_TLS_until_they_are_removed_from_the_file()
    {
        await File.WriteAllTextAsync(Users, $"# people\n{Line("ann", "p:ss")}\n{Line("bob", "b0b")}\n", Stop);
        using var certificate = WriteCertificate();
        await using var server = await RegistryServer.StartAsync(
            Options() with { Users = Users, Tls = (Certificate, Key) }, TestRegistry.Loggers);
        using var client = ClientOf(server, certificate);
        using var nobody = await GetAsync(client, null);
        await TestRegistry.RefusedAsync("401 UNAUTHORIZED", nobody);
        Assert.Equal("Basic", nobody.Headers.WwwAuthenticate.Single().Scheme);
        foreach (var (login, expected) in new[]
        {
            ("ann:p:ss", HttpStatusCode.OK), ("ann:p:ss", HttpStatusCode.OK), ("ann:b0b", HttpStatusCode.Unauthorized),
            ("eve:p:ss", HttpStatusCode.Unauthorized), ("ann", HttpStatusCode.Unauthorized),
            ("bob:b0b", HttpStatusCode.OK),
        })
            Assert.Equal((login, expected), (login, (await GetAsync(client, login)).StatusCode));

        await File.WriteAllTextAsync(Users, $"{Line("bob", "b0b")}\n", Stop);
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(client, "ann:p:ss")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(client, "bob:b0b")).StatusCode);
        File.Delete(Users);
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync(client, "bob:b0b")).StatusCode);
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_and_a_damaged_one_is_not()
    {
        using var first = WriteCertificate();
        await using var server = await RegistryServer.StartAsync(
            Options() with { Tls = (Certificate, Key) }, TestRegistry.Loggers);
        using var renewed = WriteCertificate();
        using var client = ClientOf(server, renewed);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(client, null)).StatusCode);
        await File.WriteAllTextAsync(Certificate, "damaged", Stop);
        using var last = ClientOf(server, renewed);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync(last, null)).StatusCode);
    }

    [Fact]
    public async Task Others_may_reach_the_registry_only_if_it_has_users()
    {
        var options = Options() with { Listen = new IPEndPoint(IPAddress.Any, 0) };
        Assert.Contains("without users", await RefusalAsync(options), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("ann:secret", "users:2: user ann: expected a bcrypt hash")]
    [InlineData("secret", "users:2: expected NAME:HASH")]
    public async Task A_malformed_file_is_refused_without_its_secrets(string line, string expected)
    {
        await File.WriteAllTextAsync(Users, $"{Line("bob", "b0b")}\n{line}", Stop);
        var error = await RefusalAsync(Options() with { Users = Users });
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Costly_hashes_are_left_out()
    {
        var line = Line("ann", "x").Replace("$04$", "$31$", StringComparison.Ordinal);
        Assert.Empty(UserTable.Parse("users", line).Hashes);
    }

    [Fact]
    public async Task A_directory_serves_one_registry()
    {
        await using var first = await RegistryServer.StartAsync(Options(), TestRegistry.Loggers);
        Assert.Contains("in use by another process", await RefusalAsync(Options()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_used_port_is_an_error()
    {
        await using var first = await RegistryServer.StartAsync(Options(), TestRegistry.Loggers);
        var options = DirectoryTestRegistry.Options(Path.Combine(_directory.FullName, "second")) with
        {
            Listen = new IPEndPoint(IPAddress.Loopback, first.Address.Port),
        };
        Assert.Contains("address already in use", await RefusalAsync(options), StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_is_set_without_a_change_of_other_users()
    {
        File.WriteAllText(Users, "# people\nann:old\nbob:hash");
        UserFile.SetPassword(Users, "ann", "new");
        UserFile.SetPassword(Users, "eve", "first");
        var lines = File.ReadAllLines(Users);
        Assert.Equal(("# people", "bob:hash", 4), (lines[0], lines[2], lines.Length));
        Assert.True(BCrypt.Net.BCrypt.Verify("new", lines[1]["ann:".Length..]));
        Assert.True(BCrypt.Net.BCrypt.Verify("first", lines[3]["eve:".Length..]));
        Assert.Throws<FormatException>(() => UserFile.SetPassword(Users, "a:b", "x"));
        Assert.Throws<FormatException>(() => UserFile.SetPassword(Users, "ann", ""));
        Assert.Equal(lines, File.ReadAllLines(Users));
    }

    private static async Task<string> RefusalAsync(RegistryServerOptions options) =>
        (await Assert.ThrowsAsync<RegistryStartException>(
            () => RegistryServer.StartAsync(options, TestRegistry.Loggers))).Message;

    private static string Line(string name, string password) => $"{name}:{BCrypt.Net.BCrypt.HashPassword(password, 4)}";

    private RegistryServerOptions Options() => DirectoryTestRegistry.Options(Path.Combine(_directory.FullName, "data"));

    private X509Certificate2 WriteCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=registry", key, HashAlgorithmName.SHA256);
        var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(Key, key.ExportPkcs8PrivateKeyPem());
        return certificate;
    }

    private static HttpClient ClientOf(RegistryServer server, X509Certificate2 certificate)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, peer, _, _) => peer!.GetCertHashString() == certificate.Thumbprint;
        return new HttpClient(handler) { BaseAddress = server.Address };
    }

    private static async Task<HttpResponseMessage> GetAsync(HttpClient client, string? login)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, "/v2/");
        if (login is not null)
            request.Headers.Authorization =
                new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        return await client.SendAsync(request, Stop);
    }
}
