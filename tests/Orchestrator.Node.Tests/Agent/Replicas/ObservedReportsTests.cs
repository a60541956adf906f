using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ObservedReportsTests
{
    [Fact]
    public async Task The_last_report_about_a_manifest_is_sent_once()
    {
        using var reports = new ObservedReports();
        reports.Put(new KeptManifestReport { Digest = "a", Error = "no node has it" });
        reports.Put(new KeptManifestReport { Digest = "a" });
        reports.Put(new KeptManifestReport { Digest = "b" });
        Assert.True(await reports.WaitAsync(
            TimeSpan.FromMinutes(1), TimeProvider.System, TestContext.Current.CancellationToken));
        Assert.Equal(["a ", "b "], reports.Take().Kept.Select(k => $"{k.Digest} {k.Error}").Order());
        Assert.Empty(reports.Take().Kept);
    }
}
