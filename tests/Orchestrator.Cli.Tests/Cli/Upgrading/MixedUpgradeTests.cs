using System.Security.Cryptography;
using Orchestrator.Cli.Upgrading;
using Orchestrator.Model;
using Orchestrator.Tests.Cli.Packages;
using Xunit;

namespace Orchestrator.Tests.Cli.Upgrading;

public sealed class MixedUpgradeTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-archives-");
    private readonly List<string> _digests = [];
    private MixedCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await MixedCluster.StartAsync();
        // Release 0.7.0 reports no architecture.
        _cluster.AddServer("old", "");
    }

    public ValueTask DisposeAsync()
    {
        _directory.Delete(recursive: true);
        return _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_machine_gets_the_archive_of_its_architecture(bool namesDirectory)
    {
        _cluster.AddServer("pi", "arm64");
        _cluster.AddWorker("pc", "amd64");
        string[] archives = [Archive("arm64"), Archive("amd64")];
        (await UpgradeAsync(namesDirectory ? [_directory.FullName] : archives)).Succeeded();
        Assert.Equal([("amd64", "0.9.0"), ("amd64", "0.9.0"), ("arm64", "0.9.0")], _cluster.Installed.Values);
    }

    [Fact]
    public async Task A_server_without_an_agent_needs_its_archive()
    {
        _cluster.AddServer("pi", "arm64");
        await AssertRefusedAsync("for arm64, the architecture of pi;", Archive("amd64"));
    }

    [Fact]
    public async Task A_worker_that_is_down_needs_its_archive()
    {
        _cluster.AddWorker("pi", "arm64", NodeStatus.NodeDown);
        await AssertRefusedAsync("for arm64, the architecture of pi (down);", Archive("amd64"));
        (await UpgradeAsync(Archive("arm64"), _directory.FullName)).Succeeded();
        Assert.Equal(["old"], _cluster.Installed.Keys);
    }

    [Fact]
    public Task The_programs_count_and_not_the_name_of_the_file() => AssertRefusedAsync(
        "linux-amd64.tar.gz has programs for arm64", Write("0.9.0-linux-amd64", TestArchive.Of("arm64", "0.9.0")));

    [Fact]
    public Task An_archive_that_mixes_architectures_is_refused() => AssertRefusedAsync(
        "for amd64 and arm64",
        Write("x", TestArchive.Pack(
            ("orc", TestArchive.Program("amd64", "1")), ("orcd", TestArchive.Program("arm64", "1")))));

    [Fact]
    public Task Two_archives_for_one_architecture_are_refused() =>
        AssertRefusedAsync("both have programs for amd64", Archive("amd64"), Archive("amd64", "0.10.0"));

    [Fact]
    public Task A_cut_archive_is_refused() =>
        AssertRefusedAsync("is damaged", Write("cut", TestArchive.Of("amd64", "0.9.0")[..1300]));

    [Fact]
    public Task An_empty_directory_is_refused() => AssertRefusedAsync("has no archive", _directory.FullName);

    [Fact]
    public async Task Each_archive_needs_its_digest()
    {
        string[] archives = [Archive("amd64"), Archive("arm64")];
        _digests.RemoveAt(1);
        await AssertRefusedAsync("linux-arm64.tar.gz has the SHA-256", archives);
    }

    [Fact]
    public async Task Archives_of_two_releases_replace_nothing()
    {
        _cluster.AddWorker("pi", "arm64");
        var result = await UpgradeAsync(Archive("amd64"), Archive("arm64", "0.10.0"));
        Assert.Contains("linux-arm64.tar.gz has release 0.10.0", result.Error, StringComparison.Ordinal);
        Assert.Empty(_cluster.Installed);
    }

    [Fact]
    public async Task A_full_machine_of_the_second_architecture_stops_the_first_one_too()
    {
        _cluster.AddWorker("pi", "arm64").FreeBytes = 100;
        await AssertRefusedAsync("pi: its data directory has 100 B", Archive("amd64"), Archive("arm64"));
    }

    private async Task AssertRefusedAsync(string reason, params string[] archives)
    {
        var result = await UpgradeAsync(archives);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Equal(0, _cluster.Uploads);
    }

    private Task<CommandResult> UpgradeAsync(params string[] archives) => _cluster.UpgradeAsync(
        UpgradeCommand.Create, [.. _digests.SelectMany(digest => new[] { "--sha256", digest }), .. archives]);

    private string Archive(string architecture, string version = "0.9.0") =>
        Write($"{version}-linux-{architecture}", TestArchive.Of(architecture, version));

    private string Write(string name, byte[] content)
    {
        var path = Path.Combine(_directory.FullName, $"orchestrator-{name}.tar.gz");
        File.WriteAllBytes(path, content);
        _digests.Add(Convert.ToHexStringLower(SHA256.HashData(content)));
        return path;
    }
}
