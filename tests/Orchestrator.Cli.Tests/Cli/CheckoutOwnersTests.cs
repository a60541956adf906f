using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>The project's directory belongs to 1000:1000, and the user 1001:1001 applies.</summary>
public sealed class CheckoutOwnersTests
{
    [Fact]
    public void A_service_may_have_a_volume_beside_its_directory()
    {
        var web = new ServiceSpec { Container = new ContainerSpec { User = "70" } };
        web.Container.Mounts.Add(new MountSpec { Source = "data" });
        web.Container.Mounts.Add(new MountSpec { Type = MountType.Bind, Source = "/p/uploads" });

        var owners = CheckoutOwners.Of(
            new StackSpec { Services = { web } }, new OfferedPath { Sources = { "/p/uploads" } }, Path.GetTempPath());

        Assert.Equal(["70"], owners.Writers);
    }

    [Theory]
    [InlineData(1000, 1000, "664", "", null)]
    [InlineData(1001, 1001, "600", "", null)]
    [InlineData(0, 0, "644", "0:0", null)]
    [InlineData(100_998, 100_998, "644", "", null)]
    [InlineData(70, 1000, "644", "", "70::0")]
    [InlineData(70, 71, "644", "", "70:71:0")]
    [InlineData(1000, 71, "664", "", ":71:60")]
    [InlineData(1000, 1000, "666", "", "::666")]
    [InlineData(1000, 1000, "644", "1000", "1000::0")]
    [InlineData(100_998, 1000, "644", "100998:1000", "100998:1000:0")]
    public void Only_an_owner_or_a_mode_that_no_checkout_has_by_itself_is_chosen(
        uint uid, uint gid, string mode, string writer, string? expected)
    {
        var owners = new CheckoutOwners(Entry(1000, 1000, "755")) { Caller = (1001, 1001), Writers = [writer] };

        var chosen = ChosenAccess.Of(owners.Mark(Entry(uid, gid, mode)));

        Assert.Equal(expected, chosen is null ? null : $"{chosen.Uid}:{chosen.Gid}:{Convert.ToString(chosen.Mode, 8)}");
    }

    [Fact]
    public void A_checkout_that_is_open_to_all_has_no_chosen_modes() =>
        Assert.Null(ChosenAccess.Of(new CheckoutOwners(Entry(1000, 1000, "777")).Mark(Entry(1000, 1000, "666"))));

    private static TarEntry Entry(uint uid, uint gid, string mode) => new TarEntry
    {
        Kind = TarEntryKind.Directory, Name = [], LinkName = [], Mode = Convert.ToUInt32(mode, 8), Uid = uid, Gid = gid,
        ModifiedSeconds = 0, Size = 0,
    };
}
