using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Packages;
using Orchestrator.Cli.Upgrading;
using Orchestrator.Tests.Cli.Packages;
using Xunit;

namespace Orchestrator.Tests.Cli.Upgrading;

public sealed class OfferedReleaseTests : IAsyncLifetime
{
    private TestSite _site = null!;
    private MixedCluster _cluster = null!;

    public async ValueTask InitializeAsync()
    {
        (_site, _cluster) = (await TestSite.StartAsync(), await MixedCluster.StartAsync());
        _cluster.AddServer("pc", "amd64");
        _cluster.AddWorker("pi", "arm64");
    }

    public async ValueTask DisposeAsync()
    {
        await _site.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Without_an_argument_all_machines_get_the_latest_release()
    {
        _site.Publish(TestSite.SetsOf("0.20.0"));
        var output = (await UpgradeAsync()).Succeeded();
        Assert.StartsWith($"the latest release at {_site.Address}/ is 0.20.0\n", output, StringComparison.Ordinal);
        Assert.Equal([("amd64", "0.20.0"), ("arm64", "0.20.0")], _cluster.Installed.Values);
    }

    [Fact]
    public async Task A_cluster_with_the_latest_release_downloads_nothing()
    {
        _site.Publish(TestSite.SetsOf("0.8.0"));
        var machines = JsonNode.Parse((await UpgradeAsync("-o", "json")).Succeeded())!.AsArray();
        Assert.Equal(["amd64", "arm64"], machines.Select(machine => $"{machine!["architecture"]}"));
        Assert.Contains("not needed", (await UpgradeAsync("--check")).Succeeded(), StringComparison.Ordinal);
        Assert.Equal(["latest", "latest"], _site.Requests);
    }

    [Fact]
    public async Task Only_a_named_version_goes_back()
    {
        _site.Publish(TestSite.SetsOf("0.9.0"));
        _cluster.AddWorker("new", "amd64").Version = "0.10.0";
        await AssertRefusedAsync("is 0.9.0, but new runs 0.10.0");
        (await UpgradeAsync("--to", "0.9.0")).Succeeded();
        Assert.Equal(("amd64", "0.9.0"), _cluster.Installed["new"]);
    }

    [Fact]
    public async Task A_release_before_the_last_one_is_not_downloaded()
    {
        _site.Publish(TestSite.SetsOf("0.6.0"));
        await AssertRefusedAsync("works with none before 0.7.0", "--to", "0.6.0");
        Assert.Empty(_site.Requests);
    }

    [Fact]
    public async Task Machines_that_are_too_old_are_named_even_if_they_are_down()
    {
        _cluster.AddWorker("old", "amd64").Version = "0.6.0";
        _cluster.AddWorker("off", "amd64", Orchestrator.Model.NodeStatus.NodeDown);
        _cluster.Api.Nodes[^1].Description.Version = "0.5.0";
        await AssertRefusedAsync("old runs release 0.6.0, which is before 0.7.0; upgrade it to release 0.7.0 first");
        await AssertRefusedAsync("off is down and has release 0.5.0", "--check");
    }

    [Fact]
    public async Task A_cluster_with_an_old_format_level_is_not_upgraded()
    {
        _cluster.Api.Info.FormatLevel = 6;
        await AssertRefusedAsync("has format level 6, and an upgrade needs 7");
    }

    [Fact]
    public async Task A_release_without_one_architecture_is_not_begun()
    {
        _site.Publish(TestSite.SetsOf("0.9.0").Where(set => set.Architecture == "amd64"));
        await AssertRefusedAsync("has no files for arm64");
    }

    [Fact]
    public async Task A_damaged_archive_of_one_architecture_stops_all_machines()
    {
        _site.Publish(TestSite.SetsOf("0.9.0"));
        _site.Files["0.9.0/orchestrator-0.9.0-linux-arm64.tar.gz"][50]++;
        await AssertRefusedAsync("signed checksum");
    }

    [Theory]
    [InlineData("../../0.9.0")]
    [InlineData("<html>")]
    [InlineData("")]
    public async Task The_latest_version_is_never_a_path(string text)
    {
        _site.Files["latest"] = Encoding.UTF8.GetBytes(text);
        await AssertRefusedAsync("latest names no version");
    }

    [Fact]
    public async Task Without_an_address_the_packages_beside_orc_are_used_or_the_user_is_told_what_to_do()
    {
        _site.Variables.Clear();
        await AssertRefusedAsync("set ORC_RELEASES");
        _site.Write("prefix/share/orchestrator/packages", TestSite.SetsOf("0.7.0"));
        await AssertRefusedAsync("but pc runs 0.8.0");
        _site.Write("prefix/share/orchestrator/packages", TestSite.SetsOf("0.8.0"));
        (await UpgradeAsync()).Succeeded();
        Assert.Equal([("amd64", "0.8.0"), ("arm64", "0.8.0")], _cluster.Installed.Values);
    }

    [Fact]
    public async Task The_key_of_the_releases_also_proves_named_archives()
    {
        var directory = _site.Write("files", TestSite.SetsOf("0.9.0"));
        await AssertRefusedAsync("nothing proves", directory);
        foreach (var archive in Directory.GetFiles(directory, "*.tar.gz"))
            File.WriteAllBytes($"{archive}.sig", _site.Sign(File.ReadAllBytes(archive)));
        _site.Variables.Remove(ReleaseSettings.AddressVariable);
        (await UpgradeAsync(directory)).Succeeded();
    }

    private async Task AssertRefusedAsync(string reason, params string[] arguments)
    {
        var result = await UpgradeAsync(arguments);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Equal(0, _cluster.Uploads);
    }

    private Task<CommandResult> UpgradeAsync(params string[] arguments) =>
        _cluster.UpgradeAsync(new UpgradeCommand(() => _site.Settings).CreateIn, arguments);
}
