using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class UpdateCommandTests
{
    private const string Next = "sha256:0123456789abcdef";

    [Fact]
    public async Task Outdated_images_are_a_table_with_warnings_or_JSON()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Outdated.Add(new ServiceImage
        {
            Service = "shop/db", Image = "postgres:17.2", Status = ImageStatus.Outdated, NewDigest = Next,
            NewerTags = { "17.4", "18.1" }, Plan = "waits for the window", UpdateMs = 7_200_000,
        });
        cluster.Outdated.Add(new ServiceImage { Service = "shop/web", Image = "web:1", Problem = "no\nanswer" });

        var (exitCode, output, error) = await cluster.OrcAsync(["image", "outdated", "shop"]);

        Assert.Equal("""
            SERVICE   IMAGE          DIGEST             NEWER TAGS  UPDATE
            shop/db   postgres:17.2  new: 0123456789ab  17.4, 18.1  waits for the window; from 1970-01-01 02:00 UTC
            shop/web  web:1          unknown

            """, output);
        Assert.Equal((0, "shop"), (exitCode, cluster.Requests.OfType<ListOutdatedRequest>().Single().Stack));
        Assert.Contains("service shop/web: no answer", error, StringComparison.Ordinal);
        var json = (await cluster.OrcAsync(["image", "outdated", "-o", "json"])).Output;
        Assert.Contains($"\"newDigest\": \"{Next}\"", json, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_names_the_way_back()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var (exitCode, output, _) = await cluster.OrcAsync(["image", "update", "db", "--retry", "--detach"]);
        Assert.Equal(0, exitCode);
        Assert.Contains("\nsaved shop_data in a snapshot", output, StringComparison.Ordinal);
        Assert.True(cluster.Requests.OfType<UpdateImageRequest>().Single().Retry);
    }
}
