using Orchestrator.Model;
using Orchestrator.Tests.Control.Volumes;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Previews;

[AfterGate]
public sealed class PreviewRemovalTests
{
    private const string Preview = "shop.pr";

    [Fact]
    public async Task Only_the_volumes_of_a_removed_preview_are_deleted_and_their_records_go_last()
    {
        await using var cluster = await StandbyCluster.StartAsync();
        var (node, web) = (cluster["c"], Specs.Service("web").Mount("data"));
        web.Constraints.Add("node.hostname==c");
        web.Priority = Orchestrator.Model.Previews.PreviewSpec.Priority;
        await node.SendAsync(new AgentMessage { Images = new ImageReport { Whole = true } });
        await cluster.DoAsync(Specs.Put(Specs.Stack(Preview, web).WithItsVolumes()));
        await cluster.RunsOnAsync("c");
        var volume = cluster.State.Volumes.Values.Single(each => each.Stack == Preview).Name;
        node.Refuses = _ => true;

        await cluster.DoAsync(new Operation { RemoveStack = new RemoveStack { Name = Preview } });
        await Wait.UntilAsync(() => node.Got(VolumeVerb.VolumeRemove).Length > 1);
        Assert.Contains(volume, cluster.State.Volumes.Keys);
        node.Refuses = _ => false;

        await Wait.UntilAsync(() => !cluster.State.Volumes.ContainsKey(volume));
        Assert.Equal([StandbyCluster.Data, StandbyCluster.Log], cluster.State.Volumes.Keys);
        Assert.All(node.Calls, call => Assert.Equal(volume, call.Name));
        Assert.Empty(cluster["a"].Calls);
    }
}
