using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class ContainerFilterTests
{
    private const string Digest = "sha256:aa";

    private static readonly LocalContainer s_web = new()
    {
        Id = "abc123",
        Name = "web",
        State = LocalState.LocalRunning,
        CreatedMs = 20,
        ImageDigest = Digest,
        Spec = new LocalSpec
        {
            Container = new ContainerSpec { Image = "nginx:1", Labels = { ["tier"] = "front" } },
            MoreNetworks = { "shop_net" },
        },
        Mounts = { new LocalMount { Name = "data", Target = "/data" } },
        Ports = { new PortSpec { Published = 8080, Target = 80 } },
    };

    [Theory]
    [InlineData("name=we", true)]
    [InlineData("name=/web", true)]
    [InlineData("name=db", false)]
    [InlineData("id=abc", true)]
    [InlineData("id=bc", false)]
    [InlineData("status=running", true)]
    [InlineData("status=exited", false)]
    [InlineData("exited=0", false)]
    [InlineData("label=tier", true)]
    [InlineData("label=tier=back", false)]
    [InlineData("label!=tier", false)]
    [InlineData("ancestor=nginx:1", true)]
    [InlineData("ancestor=aa", true)]
    [InlineData("ancestor=redis", false)]
    [InlineData("health=none", true)]
    [InlineData("health=healthy", false)]
    [InlineData("volume=data", true)]
    [InlineData("volume=/data", true)]
    [InlineData("volume=other", false)]
    [InlineData("network=bridge", true)]
    [InlineData("network=shop_net", true)]
    [InlineData("network=host", false)]
    [InlineData("publish=8080/tcp", true)]
    [InlineData("publish=80", false)]
    [InlineData("since=old", true)]
    [InlineData("before=old", false)]
    public void A_filter_chooses_containers(string filter, bool expected) =>
        Assert.Equal(expected, Filter(all: false, filter).Matches(s_web));

    [Fact]
    public void One_value_of_a_name_is_enough_and_every_name_must_match()
    {
        Assert.True(Filter(all: false, "name=db", "name=web", "status=running").Matches(s_web));
        Assert.False(Filter(all: false, "name=web", "status=paused").Matches(s_web));
    }

    [Fact]
    public void Ended_containers_are_listed_on_request()
    {
        var ended = s_web.Clone();
        (ended.State, ended.ExitCode) = (LocalState.LocalExited, 3);
        Assert.False(Filter(all: false).Matches(ended));
        Assert.True(Filter(all: true).Matches(ended));
        Assert.True(Filter(all: false, "status=exited").Matches(ended));
        Assert.True(Filter(all: false, "exited=3").Matches(ended));
        Assert.False(Filter(all: false, "exited=1").Matches(ended));
    }

    [Theory]
    [InlineData("colour=red", "filter \"colour\" is unknown; accepted: name, id,")]
    [InlineData("name", "filter \"name\": expected name=VALUE")]
    public void Other_filters_are_refused(string filter, string message)
    {
        var refusal = Assert.Throws<LocalRefusal>(() => Filter(all: false, filter));
        Assert.Equal(LocalRefusalKind.Invalid, refusal.Kind);
        Assert.StartsWith(message, refusal.Message, StringComparison.Ordinal);
    }

    private static ContainerFilter Filter(bool all, params string[] filters) =>
        new(filters, all, image => image == "aa" ? Digest : null, _ => 10);
}
