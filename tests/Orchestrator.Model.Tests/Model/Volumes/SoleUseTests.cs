using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A replica and its successor must never write to the same files on a node at the same time.</summary>
public sealed class SoleUseTests
{
    public static TheoryData<string, MountSpec, bool> Mounts => new()
    {
        { "a volume", new() { Source = "data", Target = "/data" }, true },
        { "a volume to read", new() { Source = "data", Target = "/data", ReadOnly = true }, false },
        { "a cache", new() { Source = "data", Target = "/data", Ephemeral = true }, false },
        { "a volume on nfs", new() { Source = "data", Target = "/data", DriverOptions = { ["type"] = "nfs", ["device"] = ":/data" } }, false },
        { "a volume on a disk of the node", new() { Source = "data", Target = "/data", DriverOptions = { ["type"] = "ext4", ["device"] = "/dev/sdb1" } }, true },
        { "a directory of the node", new() { Type = MountType.Bind, Source = "/srv/db", Target = "/data" }, true },
        { "a socket", new() { Type = MountType.Bind, Source = "/var/run/docker.sock", Target = "/var/run/docker.sock" }, false },
        { "memory", new() { Type = MountType.Tmpfs, Target = "/tmp" }, false },
    };

    [Theory]
    [MemberData(nameof(Mounts))]
    public void Local_files_that_are_written_are_for_one_replica_of_a_slot(string what, MountSpec mount, bool isSole)
    {
        var spec = Specs.Service("db").With(s => s.Container.Mounts.Add(mount));
        Assert.True(isSole == SoleUse.IsNeededBy(spec), what);
        Assert.True(isSole == SoleUse.Clash(Replica("new", spec), Replica("old", spec)) is not null, what);
    }

    [Fact]
    public void Other_slots_and_services_share_a_volume_on_purpose()
    {
        var spec = Specs.Service("db").Mount("data");
        Assert.Equal("shop_data", SoleUse.Clash(Replica("new", spec), Replica("old", spec)));
        Assert.Null(SoleUse.Clash(Replica("new", spec), Replica("old", spec, slot: 2)));
        Assert.Null(SoleUse.Clash(Replica("new", spec), Replica("old", spec, service: "shop/backup")));
        Assert.Null(SoleUse.Clash(Replica("new", spec), Replica("old", Specs.Service("db").Mount("other"))));
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, true)]
    [InlineData(false, true, true)]
    [InlineData(true, true, false)]
    public void Two_versions_run_together_only_if_both_allow_it(bool next, bool before, bool clashes)
    {
        ServiceSpec Db(bool mayOverlap) => Specs.Service("db").Mount("data").With(s => s.VolumeOverlap = mayOverlap);
        Assert.Equal(clashes, SoleUse.Clash(Replica("new", Db(next)), Replica("old", Db(before))) is not null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_update_that_allows_the_overlap_still_stops_the_old_replica_first(bool isBlueGreen)
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        ServiceSpec Db(string image, bool mayOverlap) => Specs.Service("db", image: image).Mount("data").With(s =>
            (s.VolumeOverlap, s.Update) = (mayOverlap, new() { Order = RolloutOrder.StartFirst, BlueGreen = isBlueGreen && mayOverlap }));
        cluster.Do(Specs.Put(Specs.Stack("shop", Db("app", false)).WithItsVolumes()));
        cluster.Settle();
        var running = 0;
        cluster.Applied += _ => running = Math.Max(running, cluster.Running("shop/db"));
        cluster.Do(Specs.Put(Specs.Stack("shop", Db("app2", true)).WithItsVolumes()));
        cluster.Settle(patienceMs: 5000);
        Assert.Equal((1, "app2"), (running, cluster.State.Replicas.Values.Single(r => r.IsLive()).Spec.Container.Image));
    }

    [Fact]
    public void A_replica_of_a_removed_service_does_not_start_beside_its_successor()
    {
        var spec = Specs.Service("db").Mount("data");
        var removed = Replica("old", spec);
        removed.ServiceRemoved = true;

        Assert.Equal("shop_data", SoleUse.Clash(removed, Replica("new", spec, service: "shop/database")));
    }

    [Fact]
    public void Whatever_follows_a_removed_service_on_its_volume_waits_for_it()
    {
        var spec = Specs.Service("db").Mount("data");
        var (next, before) = (Replica("new", spec, service: "shop/database"), Replica("old", spec));
        Assert.Null(SoleUse.Clash(next, before));
        Assert.Equal("shop_data", SoleUse.Clash(next, before, isForgotten: true));
        before.ServiceRemoved = true;
        Assert.Equal("shop_data", SoleUse.Clash(next, before));
        Assert.Null(SoleUse.Clash(Replica("new", Specs.Service("database").Mount("other"), service: "shop/database"), before));
    }

    [Fact]
    public void A_directory_below_another_one_is_part_of_it()
    {
        ServiceSpec Of(string path) => Specs.Service("db").With(s => s.Container.Mounts.Add(new MountSpec { Type = MountType.Bind, Source = path, Target = "/data" }));
        Assert.NotNull(SoleUse.Clash(Replica("new", Of("/srv/db/main")), Replica("old", Of("/srv/db"))));
        Assert.NotNull(SoleUse.Clash(Replica("new", Of("/srv/db")), Replica("old", Of("/srv/db/main"))));
        Assert.Null(SoleUse.Clash(Replica("new", Of("/srv/db")), Replica("old", Of("/srv/db2"))));
    }

    [Theory]
    [InlineData(false, false, 1)]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 2)]
    public void An_update_stops_the_old_replica_first_unless_the_file_allows_the_overlap(bool isBlueGreen, bool mayOverlap, int most)
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        ServiceSpec Db(string image) => Specs.Service("db", image: image).Mount("data").With(s =>
            (s.VolumeOverlap, s.Update) = (mayOverlap, new() { Order = RolloutOrder.StartFirst, BlueGreen = isBlueGreen }));
        cluster.Do(Specs.Put(Specs.Stack("shop", Db("app")).WithItsVolumes()));
        cluster.Settle();
        var running = 0;
        cluster.Applied += _ => running = Math.Max(running, cluster.Running("shop/db"));
        cluster.Do(Specs.Put(Specs.Stack("shop", Db("app2")).WithItsVolumes()));
        cluster.Settle(patienceMs: 5000);
        Assert.Equal((most, "app2", 1), (running, cluster.State.Replicas.Values.Single(r => r.IsLive()).Spec.Container.Image, cluster.Running("shop/db")));
    }

    [Fact]
    public void A_file_that_asks_for_an_overlap_is_warned_and_updated_in_place()
    {
        var first = Specs.Service("db").Mount("data").With(s => s.Update = new() { Order = RolloutOrder.StartFirst });
        var green = Specs.Service("web").Mount("data")
            .With(s => s.Update = new() { BlueGreen = true, ManualPromotion = true, KeepOldMs = 5 });
        var spec = Specs.Stack("shop", first, green, Specs.Service("api").With(s => s.Update = new() { Order = RolloutOrder.StartFirst }));
        Assert.Equal(
        [
            "service db: order: start-first has no effect: each replica stops before the next one starts, because two "
            + "must not write to volume data at the same time; to allow that, add `x-orc-volume-overlap: true` to the "
            + "service",
            "service web: x-orc-blue-green has no effect: each replica stops before the next one starts, because two "
            + "must not write to volume data at the same time; to allow that, add `x-orc-volume-overlap: true` to the "
            + "service",
        ], OverlapWarnings.Resolve(spec));
        Assert.Equal(new RolloutPolicy(), spec.Services[1].Update);
    }

    private static Assignment Replica(string id, ServiceSpec spec, int slot = 1, string service = "shop/db") =>
        new() { ReplicaId = id, Stack = "shop", ServiceId = service, Slot = slot, Spec = spec };
}
