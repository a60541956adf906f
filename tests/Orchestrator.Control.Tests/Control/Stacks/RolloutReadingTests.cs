using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

public sealed class RolloutReadingTests
{
    [Fact]
    public async Task A_viewer_reads_no_value_and_an_outdated_reading_steers_nothing()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var viewer = await cluster.AsAsync("shop=viewer");
        await ApplyAsync(cluster, "s3cret-1");
        await ApplyAsync(cluster, "s3cret-2");

        var answer = $"{await viewer.AskAsync("Histories/ReadRollout", "'service':'shop/web'")}";
        await ApplyAsync(cluster, "s3cret-3");

        var report = RolloutReport.Parser.ParseJson(answer);
        Assert.DoesNotContain("s3cret", answer);
        Assert.Equal(["environment.KEY: changed"], report.Changes);
        var undo = $"'service':'shop/web','verb':'ROLLOUT_UNDO','expectedSpecRevision':{report.SpecRevision}";
        Assert.Contains("version 3", await cluster.Owner.RefusedAsync("Api/SteerRollout", undo, StatusCode.Aborted));
        Assert.Equal(3, cluster.State.Services["shop/web"].Version);
    }

    private static async Task ApplyAsync(TeamCluster cluster, string key) =>
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop($"environment: {{KEY: {key}}}"));
}
