using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class SleepingDataTests
{
    [Fact]
    public void A_service_waits_for_room_beside_its_volume_without_a_name()
    {
        var story = new SleepStory();
        var rooms = SleepStory.Sleeper("rooms").Reserve(3, 64).With(spec => spec.Container.UnnamedVolumes.Add("/data"));
        story.ApplyAndSleep(rooms);
        var home = story.State.Volumes.Values.Single().Copies.Single().NodeId;
        story.Apply(rooms, Specs.Service("busy").Reserve(3, 64).With(s => s.Constraints.Add($"node.hostname=={home}")));
        story.Pass(2000);

        story.Request("rooms");
        story.Pass(120_000);
        story.Apply(rooms);
        story.Request("rooms");
        story.Until(() => story.Cluster.Live("rooms").Exists(replica => replica.IsServing()));

        Assert.Equal(home, story.Cluster.Live("rooms").Single().NodeId);
    }
}
