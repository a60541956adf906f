using Orchestrator.Cli.Upgrading;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class UpgradeCommandTests : IDisposable
{
    private readonly string _archive = Path.GetTempFileName();

    public void Dispose() => File.Delete(_archive);

    [Fact]
    public async Task An_archive_that_nobody_vouches_for_is_not_sent()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var (exitCode, _, error) = await cluster.OrcAsync(["upgrade", _archive]);
        Assert.Equal(1, exitCode);
        Assert.Contains("--sha256", error, StringComparison.Ordinal);
        Assert.Empty(cluster.Requests);
    }

    [Fact]
    public async Task Servers_of_an_earlier_release_are_upgraded_by_hand()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Info.Servers.Add(new ServerMember { Id = "s1", Hostname = "server1" });
        var release = await ReleaseFile.ReadAsync(_archive, TestContext.Current.CancellationToken);
        var (exitCode, _, error) = await cluster.OrcAsync(["upgrade", _archive, "--sha256", release.Digest]);
        Assert.Equal(1, exitCode);
        Assert.Contains("docs/operating/upgrade.md", error, StringComparison.Ordinal);
    }
}
