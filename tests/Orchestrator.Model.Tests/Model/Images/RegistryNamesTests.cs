using Orchestrator.Model;
using Orchestrator.Model.Images;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;

namespace Orchestrator.Tests.Model.Images;

public sealed class RegistryNamesTests
{
    private readonly FakeCluster _cluster = new();

    public RegistryNamesTests()
    {
        var description = Specs.Node(4, 4096);
        description.Address = "10.0.0.5";
        description.OwnAddresses.Add("fd00::5");
        _cluster.Do(
            new Operation { PutNode = new() { Id = "a", Hostname = "Node1", Description = description } },
            Push(Image(1), "a", "latest", "2"));
    }

    [Theory]
    [InlineData("node1:4602/shop/web", "latest", 1)]
    [InlineData("10.0.0.5:4602/shop/web:2", "2", 1)]
    [InlineData("[fd00::5]:4602/shop/web:2", "2", 1)]
    [InlineData("localhost:4602/shop/web:2", "2", 1)]
    [InlineData("node1:4602/shop/web:3", "3", 0)]
    [InlineData("node1:4602/shop/other:2", "2", 0)]
    public void Images_of_this_registry_are_found(string reference, string tag, int digest)
    {
        var found = RegistryNames.Find(_cluster.State, reference);
        Assert.Equal((tag, digest == 0 ? "" : Digest(digest)), (found?.Tag, found?.Digest));
    }

    [Fact]
    public void A_digest_counts_before_a_tag()
    {
        var known = RegistryNames.Find(_cluster.State, $"node1:4602/shop/web:3@{Digest(1)}");
        Assert.Equal(new RegistryName("shop/web", "3", Digest(1)), known);
        Assert.Equal("", RegistryNames.Find(_cluster.State, $"node1:4602/shop/web@{Digest(2)}")?.Digest);
    }

    [Theory]
    [InlineData("", 11)]
    [InlineData("linux/amd64", 11)]
    [InlineData("linux/arm64", 12)]
    [InlineData("linux/s390x", 0)]
    public void An_index_leads_to_the_image_of_a_platform(string platform, int digest)
    {
        var (amd, arm) = (Image(11), Image(12));
        (amd.Platform, arm.Platform) = ("linux/amd64", "linux/arm64/v8");
        _cluster.Do(Push(amd, "a"), Push(arm, "a"), Push(Index(13, 11, 12), "a", "3"));
        var name = RegistryNames.Find(_cluster.State, "node1:4602/shop/web:3")!;
        var found = PlatformImages.Find(_cluster.State, name, platform);
        Assert.Equal(digest == 0 ? null : Digest(digest), found?.Digest);
    }

    [Theory]
    [InlineData("shop/web:2")]
    [InlineData("web")]
    [InlineData("node1/shop/web")]
    [InlineData("node1:5000/shop/web")]
    [InlineData("node2:4602/shop/web")]
    [InlineData("docker.io/library/web")]
    public void Other_registries_are_left_alone(string reference) =>
        Assert.Null(RegistryNames.Find(_cluster.State, reference));
}
