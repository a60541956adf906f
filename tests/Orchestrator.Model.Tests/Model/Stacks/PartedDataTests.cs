using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

/// <summary>A change of a spec takes the data of a service along, or tells how to keep it.</summary>
public sealed class PartedDataTests
{
    private static readonly Dictionary<string, Func<ServiceSpec>> s_specs = new()
    {
        ["volume"] = () => Db(new() { Source = "data" }),
        ["other volume"] = () => Db(new() { Source = "files" }),
        ["other name"] = () => Db(new() { Source = "data", VolumeId = "trial_data" }),
        ["subpath"] = () => Db(new() { Source = "data", Subpath = "17" }),
        ["nfs"] = () => Db(new() { Source = "data", DriverOptions = { ["type"] = "nfs", ["device"] = ":/db" } }),
        ["path"] = () => Db(new() { Type = MountType.Bind, Source = "/home/ann/shop/data" }),
        ["other path"] = () => Db(new() { Type = MountType.Bind, Source = "/builds/shop/data" }),
        ["unnamed"] = () => Specs.Service("db").With(s => s.Container.UnnamedVolumes.Add("/data")),
        ["renamed"] = () => Specs.Service("sql").With(s => s.Container.UnnamedVolumes.Add("/data")),
        ["nothing"] = () => Specs.Service("db"),
    };

    private readonly FakeCluster _cluster = new();

    public PartedDataTests() => _cluster.AddNode("a");

    [Theory]
    [InlineData("volume", "other volume", "`orc volume restore shop_files data.tar --node a --stop`")]
    [InlineData("volume", "other name", "because it now mounts volume trial_data")]
    [InlineData("volume", "subpath", "with subpath 17")]
    [InlineData("volume", "nfs", "from :/db")]
    [InlineData("volume", "path", "`orc volume snapshot shop_data -o data.tar --node a`")]
    [InlineData("volume", "nothing", "mount it again")]
    [InlineData("path", "other path", "its data in the path /home/ann/shop/data on a")]
    [InlineData("path", "volume", "`orc volume restore shop_data ")]
    [InlineData("unnamed", "renamed", "service sql will no longer see its data in volume shop_db.1.data-")]
    public void A_change_that_hides_data_is_shown_once(string before, string after, string words)
    {
        Assert.Empty(Apply(s_specs[before]()));

        Assert.Contains(words, Assert.Single(Apply(s_specs[after]())), StringComparison.Ordinal);
        Assert.Empty(Apply(s_specs[after]()));
    }

    [Theory]
    [InlineData("/p/c", "/p/c/sub", false)]
    [InlineData("/p/c/sub", "/p/c", false)]
    [InlineData("/p/c", "/p/c2", true)]
    public void No_restore_is_advised_between_a_directory_and_its_part(string before, string after, bool isAdvised)
    {
        Apply(Db(new MountSpec { Type = MountType.Bind, Source = before }));

        var warning = Assert.Single(Apply(Db(new MountSpec { Type = MountType.Bind, Source = after })));

        Assert.Equal(isAdvised, warning.Contains("orc volume restore", StringComparison.Ordinal));
    }

    [Fact]
    public void A_service_that_gets_a_named_volume_is_told_where_its_data_stays()
    {
        Apply(s_specs["unnamed"]());
        var named = Specs.Stack("shop", s_specs["volume"]()).WithItsVolumes();

        Assert.Contains(
            $"its data in volume {VolumeNames.OfSlot("shop", "db", 1, "/data")} on a",
            Assert.Single(PartedData.Warnings(_cluster.State, named)), StringComparison.Ordinal);
        _cluster.Do(new Operation { PutVolume = new() { Name = "shop_data", NodeId = "a", Arrival = "backup" } });
        Assert.Empty(PartedData.Warnings(_cluster.State, named));
    }

    [Fact]
    public void The_data_of_a_removed_stack_counts_too()
    {
        Apply(s_specs["path"]());
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();

        Assert.Single(Apply(s_specs["other path"]()));
    }

    [Theory]
    [InlineData(false, "shop_data")]
    [InlineData(true, "shop_data.1")]
    public void A_slot_keeps_its_volume_whenever_the_identity_changes(bool beginsStable, string volume)
    {
        foreach (var isStable in new[] { beginsStable, !beginsStable, !beginsStable, beginsStable })
        {
            Assert.Empty(Apply(s_specs["volume"]().With(s => s.StableIdentity = isStable)));

            var mount = StableIdentity.SpecOf(_cluster.Live("db").Single().Spec, 1).Container.Mounts.Single();
            Assert.Equal(volume, VolumeNames.Of("shop", mount));
        }
    }

    [Fact]
    public void Only_one_of_two_slots_that_shared_a_volume_keeps_it_with_a_stable_identity()
    {
        Apply(s_specs["volume"]().With(s => s.Replicas = 2));

        var warnings = Apply(s_specs["volume"]().With(s => (s.Replicas, s.StableIdentity) = (2, true)));

        Assert.Contains("now mounts volume shop_data.2", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private static ServiceSpec Db(MountSpec mount) =>
        Specs.Service("db").With(s => s.Container.Mounts.Add(new MountSpec(mount) { Target = "/data" }));

    private List<string> Apply(ServiceSpec service)
    {
        var stack = Specs.Stack("shop", service).WithItsVolumes();
        KeptVolumes.Resolve(_cluster.State, stack);
        var warnings = PartedData.Warnings(_cluster.State, stack).ToList();
        _cluster.Do(Specs.Put(stack));
        _cluster.Settle();
        return warnings;
    }
}
