using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Standbys;
using Orchestrator.Tests.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

/// <summary>A cluster with the amd64 node "pc" and the arm64 node "pi".</summary>
public sealed class PlatformTests
{
    private const string Amd = "linux/amd64", Arm = "linux/arm64";

    private readonly FakeCluster _cluster = new FakeCluster();

    public PlatformTests()
    {
        _cluster.AddNode("pc");
        _cluster.AddNode("pi");
        _cluster.SetArchitecture("pi", "arm64");
    }

    [Theory]
    [InlineData("", "", "pc pi")]
    [InlineData("linux/amd64", "", "pc")]
    [InlineData("linux/arm64/v8", "", "pi")]
    [InlineData("linux/aarch64 unknown/unknown", "", "pi")]
    [InlineData("linux/amd64/v2 linux/arm64", "", "pc pi")]
    [InlineData("linux/amd64 linux/arm64", Arm, "pi")]
    [InlineData("linux/arm/v7", "", "pi")]
    [InlineData("linux/386", "", "")]
    [InlineData("linux/386", Amd, "pc")]
    [InlineData("linux/arm64", Amd, "")]
    [InlineData("windows/amd64", "", "")]
    public void Replicas_run_only_where_their_image_can(string image, string platform, string nodes)
    {
        var web = Specs.Service("web", 4).With(spec => spec.Platform = platform);
        var agent = Specs.Service("agent").With(spec => (spec.Platform, spec.Mode) = (platform, ServiceMode.Global));

        Apply((web, image), (agent, image));

        Assert.Equal((nodes, nodes), (NodesOf("web"), NodesOf("agent")));
    }

    [Fact]
    public void A_replica_without_a_node_names_the_platform_and_a_remedy()
    {
        Apply((Specs.Service("web"), "linux/s390x"), (Specs.Service("other"), Arm));

        var waiting = Assert.Single(_cluster.Live("web"));
        Assert.Equal(
            (ReplicaReason.NoPlatform, "no node fits: 2 nodes cannot run the image, which is only for linux/s390x"),
            (waiting.Reason, waiting.Message));
        Assert.True(waiting.HasNoPlace());
        var verdict = PlacementReview.Of(_cluster.State, waiting).Single(node => node.Hostname == "pi");
        Assert.Equal(ReplicaReason.NoPlatform, verdict.Reason);
        Assert.StartsWith("use an image that is also for linux/arm64", verdict.Remedy, StringComparison.Ordinal);
        Assert.Equal("pi", NodesOf("other"));
        Assert.Single(RecordedPlatforms.Warnings(_cluster.State, _cluster.State.Stacks["shop"].Spec));
    }

    [Theory]
    [InlineData("", "linux/s390x", "", "pc")]
    [InlineData("", Arm, "", "")]
    [InlineData(Amd, Arm, "", "pc")]
    [InlineData(Amd + " " + Arm, Amd, "", "pi")]
    [InlineData(Amd + " " + Arm, Amd, Amd, "")]
    [InlineData(Amd, Amd, "", "")]
    public void A_new_image_may_not_take_a_global_service_from_its_nodes(
        string before, string next, string platform, string lost)
    {
        var proxy = Specs.Service("proxy").With(spec => spec.Mode = ServiceMode.Global);
        if (before.Length > 0)
            Apply((proxy, before));
        (proxy.Container.ImageDigest, proxy.Platform) = ("next", platform);
        proxy.ImagePlatforms.Add(next);

        var errors = GlobalPlatforms.Errors(_cluster.State, Specs.Stack("shop", [proxy])).Select(each => each.Problem);

        Assert.Equal(lost, string.Concat(errors.Select(error => error.Split(' ')[3])));
    }

    [Fact]
    public void The_platform_is_not_the_reason_while_a_node_for_it_is_only_drained()
    {
        _cluster.Drain("pi");
        Apply((Specs.Service("web"), Arm));
        Assert.Equal(ReplicaReason.NoNode, Assert.Single(_cluster.Live("web")).Reason);
    }

    [Theory]
    [InlineData(Amd, "pc")]
    [InlineData(Arm, "pi")]
    public void An_owner_goes_where_its_sidecar_can_run(string sidecar, string node)
    {
        Apply((Specs.Service("web", 2), $"{Amd} {Arm}"), (Sidecar(), sidecar));
        Assert.Equal((node, node), (NodesOf("web"), NodesOf("vpn")));
    }

    [Theory]
    [InlineData(Arm, "pi")]
    [InlineData("linux/s390x", "pc")]
    public void A_new_image_of_a_sidecar_does_not_stop_its_owner(string image, string allowed)
    {
        Apply((Specs.Service("web"), $"{Amd} {Arm}"), (Sidecar(), Amd));
        var owner = Assert.Single(_cluster.Live("web"));

        Apply((Specs.Service("web"), $"{Amd} {Arm}"), (Sidecar().With(s => s.Container.ImageDigest = "2"), image));

        Assert.Equal(owner.Id, Assert.Single(_cluster.Live("web")).Id);
        Assert.Equal("", PlacementReview.Of(_cluster.State, owner).Single(node => node.Hostname == allowed).Refusal);
    }

    [Fact]
    public void A_global_sidecar_gets_no_slot_where_its_owner_cannot_run()
    {
        Apply(
            (Specs.Service("web").With(spec => spec.Mode = ServiceMode.Global), Arm),
            (Sidecar().With(spec => spec.Mode = ServiceMode.Global), $"{Amd} {Arm}"));
        Assert.Equal("pi", Assert.Single(_cluster.Live("vpn")).NodeId);
    }

    [Theory]
    [InlineData(Amd, "pc")]
    [InlineData(Arm, "pi")]
    public void A_volume_is_made_where_all_of_its_services_can_run(string image, string node)
    {
        Apply((Specs.Service("a-init").Mount("data"), $"{Amd} {Arm}"), (Specs.Service("db").Mount("data"), image));
        Assert.Equal((node, node), (NodesOf("a-init"), NodesOf("db")));
    }

    [Fact]
    public void A_node_of_another_platform_is_no_standby()
    {
        var story = new StandbyStory();
        var spec = story.Cluster.State.Stacks["shop"].Spec.Clone();
        spec.Services[0].ImagePlatforms.Add(Amd);
        story.Cluster.Do(Specs.Put(spec));
        story.Cluster.SetArchitecture("b", "arm64");

        Assert.Contains(
            "cannot run the image", StandbyPlaces.Obstacle(story.Group, story.Facts, story.Cluster.State.Nodes["b"]),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"{Amd} {Arm}", 2)]
    [InlineData("linux/386", 0)]
    public void The_first_apply_after_an_upgrade_changes_nothing(string image, int recorded)
    {
        var web = Specs.Service("web").With(spec => spec.Mode = ServiceMode.Global);
        Apply((web, ""));
        var before = _cluster.Live("web").ConvertAll(replica => replica.Id);

        var plan = Apply((web, image));

        Assert.All(plan, action => Assert.Equal(PlannedVerb.Unchanged, action.Verb));
        Assert.Equal(before, _cluster.Live("web").Select(replica => replica.Id));
        Assert.Equal(recorded, _cluster.State.Services["shop/web"].Spec.ImagePlatforms.Count);
        Assert.Single(_cluster.State.Histories["shop"].Applies);
    }

    [Fact]
    public void Malformed_platforms_of_a_registry_are_not_stored()
    {
        string[] malformed = ["linux", "linux/", "linux/a\nb", $"a/{new string('b', 99)}"];
        Assert.Equal([Amd], SpecPlatforms.Normalize([Amd, .. malformed]));
        Assert.Empty(SpecPlatforms.Normalize(Enumerable.Range(1, 40).Select(i => $"linux/{new string('a', i)}")));
    }

    private static ServiceSpec Sidecar() => Specs.Service("vpn").With(spec =>
    {
        spec.Container.PidMode = "service:web";
        spec.Affinity.Add("web");
    });

    private IReadOnlyList<PlannedAction> Apply(params (ServiceSpec Spec, string Platforms)[] services)
    {
        var stack = Specs.Stack("shop", services.Select(service => service.Spec.Clone())).WithItsVolumes();
        foreach (var (spec, platforms) in stack.Services.Zip(services.Select(service => service.Platforms)))
        {
            spec.Container.ImageDigest += "1";
            RecordedPlatforms.Resolve(_cluster.State, "shop", spec, platforms.Split(' '));
        }
        RecordedPlatforms.Link(_cluster.State, stack);
        var (plan, put) = (StackPlan.Compute(_cluster.State, stack), Specs.Put(stack));
        put.PutStack.AppliedBy = "ann";
        _cluster.Do(put);
        _cluster.Settle();
        return plan;
    }

    private string NodesOf(string service) => string.Join(' ', _cluster.Live(service)
        .Where(replica => replica.IsPlaced()).Select(replica => replica.NodeId).Distinct()
        .Order(StringComparer.Ordinal));
}
