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

    [Fact]
    public void A_commit_edits_the_services_that_differ_in_more_than_their_digests()
    {
        var cluster = new FakeCluster();
        var (app, db) = (Specs.Service("app").WithDigest("one", []), Specs.Service("db").WithDigest("one", []));
        cluster.Apply(app, db);
        var release = app.Clone().With(spec => spec.Container.Environment["RELEASE"] = "2");

        var next = Specs.Stack("shop", release, db.WithDigest("updated", []), Specs.Service("added"));

        Assert.Equal(["app", "added"], GitRuns.FindEdited(cluster.State, next));
    }
}
