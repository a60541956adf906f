using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class PullReportTests
{
    [Fact]
    public void The_megabytes_do_not_run_backwards_while_a_layer_is_unpacked()
    {
        var (messages, time) = (new List<string>(), new ManualTime());
        var report = new PullReport(messages.Add, time);
        (PullStage, long)[] steps = [(PullStage.Downloading, 60), (PullStage.Unpacking, 10), (PullStage.Done, 80)];
        foreach (var (stage, megabytes) in steps)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            report.Report(new PullProgress(Digest.Of("layer"u8), stage, megabytes << 20, 80 << 20));
        }
        Assert.Equal(["60 of 80 MiB", "60 of 80 MiB", "80 of 80 MiB"], messages.Select(m => m.Split(", ")[1]));
    }
}
