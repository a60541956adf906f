using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class AwaitedImagesTests
{
    private readonly ManualTime _time = new();
    private readonly AwaitedImages _images;

    public AwaitedImagesTests()
    {
        _images = new(_time);
        _images.Apply(new() { PullsSet = true, Pulls = { new ImagePull { ReplicaId = "next", ImageDigest = "new" } } });
    }

    [Fact]
    public void An_image_is_awaited_after_a_long_pull_until_its_replica_arrives()
    {
        _time.Advance(2 * AwaitedImages.MaxWait);
        _images.Apply(new() { PullsSet = true, Put = { new Assignment { ReplicaId = "old" } } });
        Assert.Equal(["new"], _images.Digests);

        _images.Apply(new() { Put = { new Assignment { ReplicaId = "next" } } });
        Assert.Empty(_images.Digests);
    }

    [Fact]
    public void An_image_is_given_up_if_its_replica_never_arrives()
    {
        _images.Apply(new() { PullsSet = true });
        _time.Advance(AwaitedImages.MaxWait / 2);
        _images.Apply(new() { PullsSet = true });
        Assert.Equal(["new"], _images.Digests);

        _time.Advance(AwaitedImages.MaxWait / 2);
        Assert.Empty(_images.Digests);
    }
}
