using Orchestrator.Cli;
using Orchestrator.Cli.Packages;
using Orchestrator.Cli.Setup;
using Xunit;

namespace Orchestrator.Tests.Cli.Packages;

public sealed class ReleasePackagesTests : IAsyncLifetime
{
    private const string Installed = "prefix/share/orchestrator/packages", Cluster = "9.1.0";
    private TestSite _site = null!;

    public async ValueTask InitializeAsync() => _site = await TestSite.StartAsync();

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    [Theory]
    [InlineData("amd64", "Debian", "orchestrator_9.1.0_amd64.deb orchestrator-cli_9.1.0_amd64.deb")]
    [InlineData("amd64", "Rpm", "orchestrator-9.1.0-1.x86_64.rpm orchestrator-cli-9.1.0-1.x86_64.rpm")]
    [InlineData("arm64", "Rpm", "orchestrator-9.1.0-1.aarch64.rpm orchestrator-cli-9.1.0-1.aarch64.rpm")]
    [InlineData("arm64", "Archive", "orchestrator-9.1.0-linux-arm64.tar.gz")]
    public async Task A_machine_gets_the_version_of_the_cluster(string architecture, string kind, string names)
    {
        _site.Publish(TestSite.SetsOf(Cluster));
        _site.Publish(TestSite.SetsOf("9.2.0"));
        _site.Write(Installed, TestSite.SetsOf(Release.Version));
        var files = await FindAsync(null, architecture, Enum.Parse<PackageKind>(kind));
        Assert.Equal(names, string.Join(' ', files.Select(Path.GetFileName)));
    }

    [Fact]
    public async Task Installed_packages_come_before_the_address_and_the_archive_stands_in_for_packages()
    {
        var directory = _site.Write(Installed, TestSite.SetsOf(Cluster).Where(set => set.Kind != PackageKind.Rpm));
        Assert.Equal(
            [$"{directory}/orchestrator-9.1.0-linux-arm64.tar.gz"], await FindAsync(null, "arm64", PackageKind.Rpm));
        Assert.Empty(_site.Requests);
    }

    [Fact]
    public async Task A_named_directory_is_never_replaced_by_a_download()
    {
        _site.Publish(TestSite.SetsOf(Cluster));
        var directory = _site.Write("own", TestSite.SetsOf("100").Where(set => set.Architecture == "amd64"));
        Assert.Equal(
            [$"{directory}/orchestrator-100-1.x86_64.rpm", $"{directory}/orchestrator-cli-100-1.x86_64.rpm"],
            await FindAsync(directory, "amd64", PackageKind.Rpm));
        await AssertRefusedAsync("the machine has arm64, so it needs orchestrator_9.1.0_arm64.deb", directory);
        _site.Write("own", [.. TestSite.SetsOf("100"), .. TestSite.SetsOf("101")]);
        await AssertRefusedAsync("has several releases", directory);
    }

    [Fact]
    public async Task The_files_of_each_architecture_are_remembered()
    {
        _site.Variables.Clear();
        await AssertRefusedAsync("--packages\nor set ORC_RELEASES", null);
        foreach (var sets in TestSite.SetsOf(Cluster).GroupBy(set => set.Architecture))
        {
            var directory = _site.Write(sets.Key, sets);
            new ReleasePackages(_site.Settings, directory, Cluster, TextWriter.Null).Remember(sets.First());
            Directory.Delete(directory, recursive: true);
        }
        Assert.Equal(2, (await FindAsync(null, "amd64", PackageKind.Debian)).Count);
        Assert.Equal(2, (await FindAsync(null, "arm64", PackageKind.Rpm)).Count);
    }

    private async Task AssertRefusedAsync(string reason, string? named)
    {
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => FindAsync(named, "arm64", PackageKind.Debian));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    private async Task<IReadOnlyList<string>> FindAsync(string? named, string architecture, PackageKind kind) =>
        (await new ReleasePackages(_site.Settings, named, Cluster, TextWriter.Null).FindAsync(
            architecture, [kind, PackageKind.Archive], TestContext.Current.CancellationToken)).Files;
}
