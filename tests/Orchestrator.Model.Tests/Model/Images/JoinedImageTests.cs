using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Images;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;

namespace Orchestrator.Tests.Model.Images;

/// <summary>The amd64 node "pc" and the arm64 node "pi" build one image.</summary>
public sealed class JoinedImageTests
{
    private const string Amd = "linux/amd64", Arm = "linux/arm64";

    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly Dictionary<string, SharingNode> _reports = [];

    public JoinedImageTests()
    {
        foreach (var (name, architecture) in new[] { ("pc", "amd64"), ("pi", "arm64") })
        {
            _cluster.AddNode(name);
            var description = _cluster.State.Nodes[name].Description.Clone();
            description.Architecture = architecture;
            _cluster.Do(new Operation { PutNode = new() { Id = name, Hostname = name, Description = description } });
        }
    }

    [Theory]
    [InlineData("", "", $"{Amd} {Arm}")]
    [InlineData("node.hostname==pi", "", Arm)]
    [InlineData("", "linux/arm64/v8", Arm)]
    [InlineData("", "linux/s390x", "")]
    [InlineData("node.platform.arch==amd64", Arm, "")]
    public void An_image_is_built_for_the_nodes_that_may_run_it(string constraint, string platform, string expected)
    {
        var wish = new BuildWish { Constraints = { Words(constraint) }, Platforms = { Words(platform) } };
        Assert.Equal(Words(expected), BuildPlatforms.TargetsOf(_cluster.State, wish).Platforms);
    }

    [Fact]
    public void A_drained_node_counts_only_if_no_other_one_may_run_the_image()
    {
        _cluster.Drain("pi");

        var targets = BuildPlatforms.TargetsOf(_cluster.State, new BuildWish());

        Assert.Equal((Amd, Arm), (targets.Platforms.Single(), targets.Absent.Single()));
        Assert.Equal([Arm], BuildPlatforms.TargetsOf(_cluster.State, new BuildWish { Platforms = { Arm } }).Platforms);
        var builders = BuildPlatforms.ChooseBuilders(_cluster.State, _reports, []);
        Assert.Equal(
            [(Amd, "pc", ""), (Arm, "", "node pi is drained")],
            builders.Select(builder => (builder.Platform, builder.NodeId, builder.Obstacle)));
    }

    [Fact]
    public void Each_platform_gets_spare_copies_until_no_version_needs_the_index()
    {
        Report("pc", 1, Amd);
        Assert.False(ImageNames.HasAll(_reports, Digest(10)));
        Report("pi", 2, Arm);
        Assert.True(ImageNames.HasAll(_reports, Digest(10)));
        var service = Deploy();
        _cluster.Do(UnneededManifests.Next(_cluster.State, _cluster.NowMs));

        Assert.Equal(["pc"], ContentHolders.Of(_cluster.State.Registry, Digest(101)));
        Assert.Equal(["pi"], ContentHolders.Of(_cluster.State.Registry, Digest(102)));
        Assert.Equal(["pi"], ContentHolders.Of(_cluster.State.Registry, Digest(2)));
        Assert.Equal(2, CopyPlan.Next(_cluster.State, _cluster.NowMs).Count);
        Assert.Equal(2, ImageChecks.Of(_cluster.State, _cluster.NowMs + 60_000).Count());
        Assert.Empty(MadeImages.Record(_cluster.State, _reports, [service.Container], name => name));

        _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        _cluster.Settle();
        _cluster.Do(UnneededManifests.Next(_cluster.State, _cluster.NowMs));
        Assert.Equal(0, _cluster.State.Registry.Manifests);
    }

    [Fact]
    public void A_platform_that_is_loaded_later_is_recorded_and_stays_known_without_its_node()
    {
        Report("pc", 1, Amd);
        Deploy();
        Assert.Equal([Amd], MadeImages.PlatformsOf(_cluster.State, _reports, Digest(10)).Distinct());

        _reports.Clear();
        Report("pi", 2, Arm);
        Deploy();
        _reports.Clear();

        Assert.Equal(["pc"], ContentHolders.Of(_cluster.State.Registry, Digest(101)));
        Assert.Equal([Arm, Amd], MadeImages.PlatformsOf(_cluster.State, _reports, Digest(10)));
    }

    [Fact]
    public void A_service_keeps_its_index_while_the_nodes_of_one_platform_are_away()
    {
        Report("pc", 1, Amd);
        Report("pi", 2, Arm);
        var service = Deploy();
        var (same, changed) = (new NodeImage { Digest = Digest(1), Platform = Amd }, new NodeImage { Platform = Amd });
        Assert.False(MadeImages.StandsFor(_cluster.State, service, service, same));

        _cluster.Drain("pi");

        Assert.True(MadeImages.StandsFor(_cluster.State, service, service, same));
        Assert.False(MadeImages.StandsFor(_cluster.State, service, service, changed));
    }

    private static string[] Words(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    private ServiceSpec Deploy()
    {
        var service = Specs.Service("web").With(spec => spec.Container.ImageDigest = Digest(10));
        service.ImagePlatforms.Add([Amd, Arm]);
        _cluster.Apply(service);
        _cluster.Do(MadeImages.Record(_cluster.State, _reports, [service.Container], name => name));
        return service;
    }

    private void Report(string node, int member, string platform)
    {
        var image = new NodeImage
        {
            Digest = Digest(10), ManifestDigest = Digest(member), Members = { Digest(1), Digest(2) }, IsMade = true,
            Blobs = { Digest(10), Digest(member), Digest(100 + member) }, BlobSizes = { 300, 500, 9000 },
            Platform = platform,
        };
        _reports[node] = SharingNode.Empty.After(new ImageReport { Put = { image } }, 0);
    }
}
