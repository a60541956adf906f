using Orchestrator.Model.Specs;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

public sealed class PinnedImageTests
{
    [Theory]
    [InlineData("sha256:a", 1)]
    [InlineData("sha256:b", 2)]
    public void A_pin_of_the_running_digest_makes_no_version(string digest, int version)
    {
        var story = new UpdateStory(Specs.Service("web", image: "app:1").WithDigest("sha256:a", []));

        story.Apply(Specs.Service("web", image: $"app:1@{digest}").WithDigest(digest, []));

        Assert.Equal((version, $"app:1@{digest}"), (story.Web.Version, story.Web.Spec.Container.Image));
    }
}
