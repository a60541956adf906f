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
}
