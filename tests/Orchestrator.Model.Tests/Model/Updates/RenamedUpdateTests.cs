using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Updates;

/// <summary>The digest "a" runs, and "b" has failed. No new name may change that.</summary>
public sealed class RenamedUpdateTests
{
    private readonly UpdateStory _story = new UpdateStory();
    private readonly ServiceSpec _web = UpdateStory.Followed("web");

    public RenamedUpdateTests() => _story.Fail("b");

    [Fact]
    public void A_renamed_stack_keeps_its_digests_and_their_verdicts()
    {
        var (cluster, store) = (_story.Cluster, Specs.Stack("store", _web));
        cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });

        Assert.Equal("shop/web", UpdateRecords.FindHolder(cluster.State, store, _web)?.Id);
        Assert.Equal(["a"], GitRuns.RunningDigests(cluster.State, "store", [_web]).Values);
        cluster.Do(Specs.Put(store));
        Assert.NotNull(UpdateRecords.FindRejected(cluster.State.Services["store/web"], "b"));
    }

    [Fact]
    public void A_renamed_service_skips_the_failed_digest()
    {
        _story.Apply(UpdateStory.Followed("site"));

        Assert.NotNull(UpdateRecords.FindRejected(_story["site"], "b"));
    }

    [Fact]
    public void The_return_from_another_tag_skips_the_failed_digest()
    {
        _story.Apply(UpdateStory.Followed("web", "c").With(web => web.Container.Image = "app:other"));

        var substitute = UpdateRecords.FindSubstitute(_story.Cluster.State, "shop", _web, "b");

        Assert.Equal("a", substitute?.Spec.Container.ImageDigest);
    }
}
