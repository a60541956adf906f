using System.Diagnostics;
using Orchestrator.Cli;
using Orchestrator.Cli.Registries;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Oci;
using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>Tests how `orc image push` finds the logins that `docker login` has saved.</summary>
public sealed class RegistryCredentialTests : IDisposable
{
    // The Base64 form of user:secret.
    private const string Auth = "dXNlcjpzZWNyZXQ=";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-logins-");
    private readonly List<string> _warnings = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData($$$$"""{"auths":{"registry.test:5000":{"auth":"{{{{Auth}}}}"}}}""", "registry.test:5000")]
    [InlineData($$$$"""{"auths":{"https://registry.test/v2/":{"auth":"{{{{Auth}}}}"}}}""", "registry.test")]
    [InlineData($$$$"""{"auths":{"https://index.docker.io/v1/":{"auth":"{{{{Auth}}}}"}}}""", "docker.io")]
    [InlineData("""{"auths":{"registry.test":{"username":"user","password":"secret"}}}""", "registry.test")]
    [InlineData($$$$"""{"auths":{"registry.test":{}},"credsStore":"good"}""", "registry.test")]
    [InlineData("""{"credsStore":"missing","credHelpers":{"registry.test":"good"}}""", "registry.test")]
    [InlineData($$$$"""{"auths":{"other.test":{"auth":"{{{{Auth}}}}"}},"credsStore":"good"}""", "other.test")]
    public async Task A_login_is_found_in_the_file_or_with_a_helper(string config, string registry)
    {
        Helper("good", """
            read -r server
            [ "$1 $server" = "get registry.test" ] || { echo "credentials not found in native keychain"; exit 1; }
            echo '{"ServerURL":"registry.test","Username":"user","Secret":"secret"}'
            """);
        Assert.Equal(new RegistryCredentials("user", "secret"), await FindAsync(config, registry));
    }

    [Theory]
    [InlineData("""{}""")]
    [InlineData($$$$"""{"auths":{"other.test":{"auth":"{{{{Auth}}}}"}}}""")]
    [InlineData("""{"auths":null,"credHelpers":[]}""")]
    public async Task Somebody_who_is_not_logged_in_has_no_credentials(string config) =>
        Assert.Null(await FindAsync(config, "registry.test"));

    [Fact]
    public async Task A_helper_may_keep_an_identity_token()
    {
        Helper("tokens", """echo '{"Username":"<token>","Secret":"t0ken"}'""");
        Assert.Equal("t0ken", (await FindAsync("""{"credsStore":"tokens"}""", "registry.test"))?.IdentityToken);
    }

    [Theory]
    [InlineData("{\n\"auths\": {\"registry.test\": secret}}", "line 2")]
    [InlineData("""{"auths":{"registry.test":{"auth":"secret"}}}""",
        "the login for registry.test is damaged (`auth` must be USER:PASSWORD in base64)")]
    [InlineData("""{"credsStore":"failing"}""",
        "the program docker-credential-failing, which keeps docker's logins, gives none for registry.test: the keyring "
        + "is locked")]
    [InlineData("""{"credsStore":"odd"}""",
        "the program docker-credential-odd, which keeps docker's logins, gave an answer that is not a login")]
    public async Task What_is_wrong_is_said_without_the_secret(string config, string words)
    {
        Helper("failing", "echo the keyring is locked; exit 1");
        Helper("odd", "echo secret");
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => FindAsync(config, "registry.test"));
        Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_helper_is_only_a_warning()
    {
        Assert.Null(await FindAsync("""{"credsStore":"missing"}""", "registry.test"));
        Assert.Contains("credential-missing keeps the logins, but it is not installed", Assert.Single(_warnings));
    }

    [Theory]
    [InlineData("desktop.exe", null)]
    [InlineData("desktop.cmd", ".JS;.EXE;.CMD")]
    public async Task On_Windows_a_helper_is_found_by_the_rules_of_Windows(string file, string? extensions)
    {
        Helper("desktop", "exit 1");
        Helper("desktop.js", "exit 1");
        Helper(file, """echo '{"Username":"user","Secret":"secret"}'""");
        File.WriteAllText($"{_directory.CreateSubdirectory(".docker")}/config.json", """{"credsStore":"desktop"}""");
        var environment = new Dictionary<string, string?>
        {
            ["USERPROFILE"] = _directory.FullName, ["HOME"] = "/nowhere", ["PATHEXT"] = extensions,
            ["PATH"] = $"C:\\Windows;;\"{_directory.FullName}\"",
        };
        var logins = new DockerCredentials(environment.GetValueOrDefault, Assert.Fail)
        {
            Paths = SystemRules.Windows().Paths,
        };

        Assert.Equal(new RegistryCredentials("user", "secret"), await logins.FindAsync("registry.test", Stop));
    }

    [Fact]
    public async Task An_archive_is_pushed_with_the_login()
    {
        using var registry =
            await DebianRegistry.StartAsync("user:$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW");
        var archive = Path.Combine(_directory.FullName, "image.tar");
        await TestImage.Of(TestImage.Tar(TestImage.FileEntry("a"))).WriteArchiveAsync(archive);
        // No other test reads this variable, so this test can set it for the whole process.
        Environment.SetEnvironmentVariable("DOCKER_CONFIG", _directory.FullName);
        await using var cluster = await FakeCluster.StartAsync();
        var refused = await cluster.OrcAsync(["image", "push", archive, $"{registry.Address}/app:1"]);
        File.WriteAllText(Path.Combine(_directory.FullName, "config.json"),
            $$$$"""{"auths":{"{{{{registry.Address}}}}":{"auth":"{{{{Auth}}}}"}}}""");
        var pushed = await cluster.OrcAsync(["image", "push", archive, $"{registry.Address}/app:1"]);
        Assert.Contains("unauthorized", refused.Error, StringComparison.Ordinal);
        Assert.Equal(0, pushed.ExitCode);
        Assert.Matches("^([0-9a-f]{12}: done\n){2}$", pushed.Error);
    }

    private async Task<RegistryCredentials?> FindAsync(string config, string registry)
    {
        File.WriteAllText(Path.Combine(_directory.FullName, "config.json"), config);
        var environment = new Dictionary<string, string>
        {
            ["DOCKER_CONFIG"] = _directory.FullName,
            ["PATH"] = $"/nowhere:{_directory.FullName}",
        };
        return await new DockerCredentials(environment.GetValueOrDefault, _warnings.Add).FindAsync(registry, Stop);
    }

    private void Helper(string name, string script)
    {
        // Another process writes the script. Otherwise a child of a parallel test could inherit our open file, and
        // Linux does not run a file that is open for writing.
        var path = Path.Combine(_directory.FullName, $"docker-credential-{name}");
        var start = new ProcessStartInfo("install", ["-m", "755", "/dev/stdin", path]) { RedirectStandardInput = true };
        using var install = Process.Start(start)!;
        install.StandardInput.Write($"#!/bin/sh\n{script}\n");
        install.StandardInput.Close();
        install.WaitForExit();
    }
}
