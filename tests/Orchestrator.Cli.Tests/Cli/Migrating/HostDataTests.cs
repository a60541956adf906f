using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class HostDataTests
{
    private const string Unnamed = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

    [Theory]
    [InlineData(Unnamed, Unnamed, "containers-one_tool-b-")]
    [InlineData("/srv/media", "/srv/link", "/srv/media")]
    [InlineData("/srv/media", "/srv/media/photos", "/srv/media")]
    [InlineData("/srv/media/index", "/srv/media", "/srv/media")]
    [InlineData("/srv/media/index", "/srv/media/index", "containers-one_file-")]
    [InlineData("media", "/docker/media/_data/photos", "media")]
    public void Data_of_two_stacks_has_one_place(string first, string second, string place)
    {
        var scene = new DockerScene { Links = { ["/srv/link"] = "/srv/media" }, Paths = { ["/srv/media/index"] = "" } };
        scene.AddProject("", $"{first}:/a");
        scene.AddContainer("one", "tool", $"{second}:/b");

        var stacks = new[] { scene.Review(), scene.Review("containers-one") };

        var copies = stacks.Select(stack => stack.Review.Plan.Data.Single(data => data.Copy == true).Target);
        var target = Assert.Single(copies.Distinct());
        Assert.StartsWith(place, target, StringComparison.Ordinal);
        foreach (var (_, spec) in stacks)
        {
            var mount = spec.Services[0].Container.Mounts.Single();
            Assert.StartsWith(target, VolumeNames.Of(spec.Name, mount) ?? mount.Source, StringComparison.Ordinal);
            Assert.Single(spec.Services[0].Constraints);
        }
    }

    [Theory]
    [InlineData(":ro", 0x1a4, MountType.Bind)]
    [InlineData(":ro", 0x1a0, MountType.Volume)]
    [InlineData("", 0x1a4, MountType.Volume)]
    public void No_apply_replaces_a_file_that_is_writable_or_needs_its_owner(string access, uint mode, MountType type)
    {
        var file = new HostPath(HostPathKind.File) { Mode = mode };
        var scene = new DockerScene { UsualFile = file, Paths = { ["/srv/state.json"] = "{}" } };
        scene.AddContainer("one", "app", $"/srv/state.json:/state.json{access}");

        Assert.Equal(type, scene.Review("containers-one").Spec.Services[0].Container.Mounts.Single().Type);
    }

    [Fact]
    public void Data_that_stays_behind_is_named()
    {
        var scene = new DockerScene { Volumes = { ("one", "down_data") } };
        scene.AddContainer("one", "web", "site:/site");
        scene.AddContainer("one", "old", "/srv/old:/old")["State"]!["Running"] = false;

        Assert.Equal(
            [
                "nothing that runs uses the volume down_data on one, so it is not copied",
                "nothing that runs uses /srv/old on one, so it is not copied",
            ],
            scene.Facts().Data.DescribeLeft());
    }
}
