using Microsoft.AspNetCore.Http;
using Orchestrator.Tests.Control;
using Xunit;

namespace Orchestrator.Tests.Deploy;

/// <summary>Runs the install script of a release for a user without root. integration/from-release.sh runs it as root.
/// </summary>
[Collection(nameof(TrialRelease))]
[AfterGate]
public sealed class DownloadScriptTests(TrialRelease release) : IDisposable
{
    private const string V = TrialRelease.Version, Orc = $"/{V}/orc-{V}-linux-amd64", Sums = $"/{V}/SHA256SUMS";

    private readonly TestMachine _machine = new();
    private readonly Dictionary<string, RequestDelegate> _answers = [];

    public static TheoryData<string> AbsentCommands { get; } = ["", "curl openssl", "curl wget openssl gpgv"];

    [Theory, MemberData(nameof(AbsentCommands))]
    public async Task Orc_is_installed_with_the_key_of_the_releases(string absent)
    {
        _machine.Remove(absent.Split(' '));
        Assert.Contains("export PATH=", (await InstallAsync()).Succeeded(), StringComparison.Ordinal);
        Assert.Equal(Read(Orc), Installed("bin/orc"));
        Assert.Equal(Read("/releases-key.pem"), Installed("share/orchestrator/releases-key.pem"));
    }

    [Fact]
    public async Task A_Mac_gets_its_own_file()
    {
        _machine.Pretend("Darwin", "arm64");
        _machine.Remove("sha256sum");
        (await InstallAsync()).Succeeded();
        Assert.Equal(Read($"/{V}/orc-{V}-macos-arm64"), Installed("bin/orc"));
    }

    [Fact]
    public async Task Root_gets_the_archive_if_it_names_a_prefix()
    {
        _machine.Pretend(processor: "aarch64");
        (await InstallAsync("PREFIX=/opt/orc DESTDIR=$PWD/image", user: 0)).Succeeded();
        (await _machine.RunAsync($"diff -r image/opt/orc/bin {release.PathOf("arm64")}")).Succeeded();
    }

    [Theory, MemberData(nameof(AbsentCommands))]
    public async Task A_wrong_signature_installs_nothing(string absent)
    {
        _machine.Remove(absent.Split(' '));
        Serve(Sums, [.. Read(Sums), (byte)'\n']);
        await RefusedAsync("SHA256SUMS is wrong");
    }

    [Fact]
    public async Task Nothing_is_installed_if_nothing_can_verify_it()
    {
        _machine.Remove("openssl", "gpgv", "sqv");
        await RefusedAsync("install openssl or gpgv");
    }

    [Theory, MemberData(nameof(AbsentCommands))]
    public async Task A_cut_connection_installs_nothing(string absent)
    {
        _machine.Remove(absent.Split(' '));
        _answers[Orc] = async context =>
        {
            context.Response.ContentLength = Read(Orc).Length;
            await context.Response.Body.WriteAsync(Read(Orc).AsMemory(0, 1000));
        };
        await RefusedAsync("cut short");
    }

    [Fact]
    public async Task The_file_of_another_architecture_installs_nothing()
    {
        Serve(Orc, Read($"/{V}/orc-{V}-linux-arm64"));
        await RefusedAsync($"the checksum of orc-{V}-linux-amd64 is wrong");
    }

    [Theory]
    [InlineData("Linux", "riscv64", "has the architecture riscv64")]
    [InlineData("Darwin", "x86_64", $"has no orc-{V}-macos-amd64")]
    [InlineData("FreeBSD", "x86_64", "for Linux and macOS")]
    public async Task A_machine_without_files_is_refused(string system, string processor, string words)
    {
        _machine.Pretend(system, processor);
        await RefusedAsync(words);
    }

    [Theory]
    [InlineData("1.9.0\n", $"older than {V}")]
    [InlineData("<html>", "names no release")]
    [InlineData($"{V}\n../x", "names no release")]
    [InlineData("", "names no release")]
    public async Task A_bad_latest_release_is_refused(string latest, string words)
    {
        _answers["/latest"] = context => context.Response.WriteAsync(latest);
        await RefusedAsync(words);
    }

    [Fact]
    public async Task An_old_signed_release_cannot_pass_for_a_new_one()
    {
        Serve("/latest", [.. "2.0.0"u8]);
        Serve("/2.0.0/SHA256SUMS", Read(Sums));
        Serve("/2.0.0/SHA256SUMS.sig", Read($"{Sums}.sig"));
        await RefusedAsync("has no orc-2.0.0-linux-amd64");
    }

    [Fact]
    public async Task A_newer_orc_is_replaced_only_on_request()
    {
        _machine.WriteScript("home/.local/bin/orc", "echo 1.11.0");
        Assert.Contains("older than 1.11.0", (await InstallAsync()).Refused(), StringComparison.Ordinal);
        (await InstallAsync(arguments: $"--version {V}")).Succeeded();
        Assert.Equal(Read(Orc), Installed("bin/orc"));
    }

    [Fact]
    public async Task A_large_answer_is_not_read_to_its_end()
    {
        Serve(Sums, new byte[3 << 20]);
        await RefusedAsync("is larger than 1 MB");
    }

    [Theory]
    [InlineData("TMPDIR", "is full")]
    [InlineData("PREFIX", "No space left on device")]
    public async Task A_full_disk_installs_nothing(string variable, string words)
    {
        using var disk = SmallDisk.Mount();
        disk.Fill("other");
        _machine.Variables[variable] = disk.Path;
        await RefusedAsync(words);
        Assert.Single(Directory.GetFileSystemEntries(disk.Path));
    }

    [Fact]
    public async Task A_cut_script_runs_nothing()
    {
        // With -x, the shell prints each command that it runs.
        var result = await _machine.RunAsync($"""
            script={release.PathOf("www/install.sh")}; last=$(($(wc -c <$script) - 2))
            for size in $(seq 1 97 $last) $(seq $((last - 40)) $last); do
              head -c $size $script | PATH=/nowhere /bin/sh -xs -- --bad 2>&1 | grep '^+' || true
            done
            """);
        Assert.Equal("", result.Succeeded());
    }

    public void Dispose() => _machine.Dispose();

    private byte[] Read(string path) => File.ReadAllBytes(release.PathOf($"www{path}"));

    private byte[] Installed(string path) => File.ReadAllBytes(_machine.PathOf($"home/.local/{path}"));

    private void Serve(string path, byte[] content) =>
        _answers[path] = context => context.Response.Body.WriteAsync(content).AsTask();

    private async Task RefusedAsync(string words)
    {
        var error = (await InstallAsync()).Refused();
        Assert.Contains(words, error, StringComparison.Ordinal);
        Assert.EndsWith("nothing was installed\n", error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_machine.PathOf("home/.local")));
    }

    private async Task<CommandResult> InstallAsync(string variables = "", string arguments = "", int user = 1000)
    {
        var www = release.PathOf("www");
        await using var server = await LoopbackServer.StartAsync(context =>
            _answers.TryGetValue(context.Request.Path.Value!, out var answer)
                ? answer(context) : context.Response.SendFileAsync(www + context.Request.Path.Value));
        _machine.AddCommand("id", $"echo {user}");
        return await _machine.RunAsync($"{variables} ORC_RELEASES={server.Url} sh -s -- {arguments} <{www}/install.sh");
    }
}
