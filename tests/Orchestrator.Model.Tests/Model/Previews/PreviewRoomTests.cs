using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewRoomTests
{
    private const string Name = "shop.pr-1";

    [Theory]
    [InlineData(40, 3, 500, true), InlineData(40, 4, 500, false), InlineData(40, 30, 99, true)]
    [InlineData(4000, 9, 500, true), InlineData(4000, 10, 500, false)]
    public void A_disk_is_low_before_it_is_full(long totalGiB, long freeGiB, long freeFiles, bool isLow) =>
        Assert.Equal(isLow, PreviewRoom.IsLow(new DiskFacts
        {
            TotalBytes = totalGiB << 30, FreeBytes = freeGiB << 30, TotalFiles = 1000, FreeFiles = freeFiles,
        }));

    [Fact]
    public void Only_the_previews_of_the_node_stop_and_the_next_apply_starts_them()
    {
        var cluster = new FakeCluster();
        var put = Specs.Put(PreviewSpec.Of(Specs.Stack(Name, Specs.Service("web"))).Spec);
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Fourth } });
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("web"));
        cluster.Do(put);
        cluster.Settle();
        cluster.AddNode("b");
        Assert.Empty(PreviewRoom.FindStops(cluster.State, "b"));

        cluster.Do(new Operation { SwitchStack = PreviewRoom.FindStops(cluster.State, "a").Single() });

        Assert.Empty(PreviewRoom.FindStops(cluster.State, "a"));
        cluster.Settle();
        Assert.Equal((1, 0), (cluster.Running("shop/web"), cluster.Running($"{Name}/web")));
        Assert.StartsWith("the disk of a ran low", Status().StopReason, StringComparison.Ordinal);
        Assert.Null(SourceSteps.FindDelay(cluster.State, Name));
        cluster.Do(put);
        cluster.Settle();
        Assert.Equal(("running", ""), (Status().State, Status().StopReason));

        PreviewStatus Status() => PreviewStatuses.Of(cluster.State).Single();
    }
}
