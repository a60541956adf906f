using Orchestrator.Cli;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Compose;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

/// <summary>The amd64 node "pc" is the usual builder, and "pi" builds for arm64.</summary>
public sealed class BuildSitesTests
{
    private const string Amd = "linux/amd64", Arm = "linux/arm64";

    private readonly List<string> _warnings = [];
    private readonly BuildSites _sites = new BuildSites(new BuildSite("1", "pc", Amd), new ChooseBuilderResponse
    {
        Builders =
        {
            new PlatformBuilder { Platform = Amd, NodeId = "3", Hostname = "other" },
            new PlatformBuilder { Platform = Arm, NodeId = "2", Hostname = "pi" },
        },
    });

    [Theory]
    [InlineData("", false, "pc")]
    [InlineData("aarch64", false, "pi")]
    [InlineData("linux/arm64/v8 linux/amd64", false, "pi pc")]
    [InlineData(Arm, true, "pc")]
    [InlineData("linux/s390x", false, "pc")]
    public void Each_platform_is_built_on_a_node_that_has_it(string platforms, bool isPinned, string nodes)
    {
        var found = (_sites with { IsPinned = isPinned })
            .Find(platforms.Split(' ', StringSplitOptions.RemoveEmptyEntries), _warnings.Add);

        Assert.Equal(nodes.Split(' '), found.Select(site => site.Hostname));
        Assert.Equal(platforms.Split(' '), found.Select(site => site.Platform));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData(Arm, "no node can build for linux/arm64: node pi is drained")]
    [InlineData("linux/s390x", "no node can build for linux/s390x: the cluster has no worker of this platform")]
    [InlineData("linux/amd64/v2", "the platforms linux/amd64 and linux/amd64/v2 cannot be in one image")]
    public void One_of_several_platforms_needs_a_node_of_its_own(string platform, string message)
    {
        _sites.Cluster.Builders[1] = new PlatformBuilder { Platform = Arm, Obstacle = "node pi is drained" };
        var refused = Assert.Throws<RefusedException>(() => _sites.Find([Amd, platform], _warnings.Add));
        Assert.StartsWith(message, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_single_platform_without_a_builder_is_tried_with_a_warning()
    {
        _sites.Cluster.Builders[1] = new PlatformBuilder { Platform = Arm, Obstacle = "node pi is drained" };
        Assert.Equal("pc", Assert.Single(_sites.Find([Arm], _warnings.Add)).Hostname);
        Assert.EndsWith("node pi is drained", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_base_image_is_also_built_for_the_services_that_begin_with_it()
    {
        var (lowest, web) = (new ServiceBuild { Service = "base" }, new ServiceBuild { Service = "web" });
        web.Contexts["base"] = "service:base";
        _sites.Cluster.Targets.Add(new BuildTargets { Platforms = { Amd } });
        _sites.Cluster.Targets.Add(new BuildTargets { Platforms = { Arm } });
        var streams = new Streams(Stream.Null, Stream.Null, Stream.Null, Terminal: false, () => 80);
        using var session = new Session(
            streams, () => throw new IOException("no cluster"), false, null, null, TimeProvider.System);

        var routes = new ServiceRoutes(session, [lowest, web], _sites, "quiet");

        Assert.Equal([Amd, Arm], routes.PlatformsOf(lowest));
        Assert.Equal([Arm], routes.PlatformsOf(web));
    }

    [Theory]
    [InlineData(".", "needs a name for the image")]
    [InlineData("-t app -", "cannot read standard input")]
    [InlineData("-t app -o out .", "cannot write files")]
    public async Task A_build_for_several_platforms_refuses_what_it_cannot_do(string arguments, string message)
    {
        await using var builder = await FakeBuilder.StartAsync();
        var result = await builder.OrcAsync(["build", "--platform", $"{Amd},{Arm}", .. arguments.Split(' ')]);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }
}
