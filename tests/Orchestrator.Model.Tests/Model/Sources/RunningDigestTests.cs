using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class RunningDigestTests
{
    [Fact]
    public void A_commit_keeps_the_digests_of_the_names_that_it_has_not_changed()
    {
        static ServiceSpec Service(string name, string image) => Specs.Service(name, image: image);
        var cluster = new FakeCluster();
        cluster.Apply(
            Service("a", "db:17").WithDigest("old", []), Service("b", "db:17").WithDigest("new", []),
            Service("web", "web:1").WithDigest("one", []));

        var held = GitRuns.RunningDigests(
            cluster.State, "shop", [Service("b", "db:17"), Service("added", "db:17"), Service("web", "web:2")]);

        Assert.Equal(["added db:17 old", "b db:17 new"], held.Select(each => $"{each.Key} {each.Value}").Order());
    }
}
