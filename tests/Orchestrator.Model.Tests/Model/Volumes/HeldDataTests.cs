using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Stacks;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>What users are told about data that stays behind.</summary>
public sealed class HeldDataTests
{
    [Theory, InlineData(0, "fail over by hand"), InlineData(60_000, "will be replaced in")]
    public void Only_a_failover_that_will_come_has_a_countdown(long maxLossMs, string expected)
    {
        var cluster = DataCluster.Start(DataCluster.WithStandby(maxLossMs));

        cluster.PowerOff("a");

        var text = HeldReplica.Explain(cluster.State, cluster.Live("db")[0], cluster.NowMs);
        Assert.Contains(expected, text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_dry_run_of_a_removal_lists_the_volumes_that_stay()
    {
        var result = new DryRunResult();

        StackRemoval.AddKept(DataCluster.Start().State, "shop", result);

        Assert.Equal(DataCluster.Data, Assert.Single(result.Steps).Name);
    }
}
