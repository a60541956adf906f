using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>Tests volumes without a name in the compose file. Each slot of a service has its own one.</summary>
public sealed class UnnamedVolumeTests
{
    private readonly FakeCluster _cluster = new();

    public UnnamedVolumeTests()
    {
        foreach (var node in (string[])["a", "b", "c"])
            _cluster.AddNode(node);
    }

    [Fact]
    public void Names_are_never_the_same()
    {
        string[] names =
        [
            VolumeNames.OfSlot("shop", "eu_db", 1, "/data"), VolumeNames.OfSlot("shop_eu", "db", 1, "/data"), VolumeNames.OfSlot("shop", "db", 1, "/data"),
            VolumeNames.OfSlot("shop", "db", 2, "/data"), VolumeNames.OfSlot("shop", "db", 1, "/data/a b"), VolumeNames.OfSlot("shop", "db", 1, "/data/a-b"),
        ];
        Assert.Distinct(names);
        Assert.All(names, n => Assert.Matches("^[A-Za-z0-9][A-Za-z0-9_.-]{0,254}$", n));
        Assert.All(names, n => Assert.True(VolumeNames.IsOfSlot(n), n));
        Assert.All((string[])["shop_data", "shop_data.1", "a.b.c"], n => Assert.False(VolumeNames.IsOfSlot(n), n));
        Assert.Equal(VolumeNames.OfSlot("shop", "db", 1, "/data"), VolumeNames.OfSlot("shop", "db", 1, "/data/"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_slot_returns_to_its_data_after_a_time_without_replicas(bool stopsStack)
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Db("app"))));
        _cluster.Settle();
        var home = Node();
        Operation Switch(bool isStopped) => stopsStack
            ? new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = isStopped } }
            : Specs.Scale("shop/db", isStopped ? 0 : 1);
        _cluster.Do(Switch(isStopped: true));
        _cluster.Settle();
        var beside = Specs.Service("web", 3).With(spec => spec.Constraints.Add($"node.id=={home}"));
        _cluster.Do(Specs.Put(Specs.Stack("blog", beside)));
        _cluster.Settle();

        _cluster.Do(Switch(isStopped: false));
        _cluster.Settle();

        Assert.Equal((3, home), (_cluster.Running("blog/web"), Node()));
    }

    [Fact]
    public void Two_replicas_of_a_slot_do_not_share_it_in_an_update()
    {
        ServiceSpec Of(string image) => Db(image).With(s => s.Update = new() { Order = RolloutOrder.StartFirst });
        _cluster.Do(Specs.Put(Specs.Stack("shop", Of("app"))));
        _cluster.Settle();
        var running = 0;
        _cluster.Applied += _ => running = Math.Max(running, _cluster.Running("shop/db"));
        _cluster.Do(Specs.Put(Specs.Stack("shop", Of("app2"))));
        _cluster.Settle();
        Assert.Equal(1, running);
    }

    [Fact]
    public void A_path_that_only_the_image_names_is_warned_about_if_several_replicas_make_it_ephemeral()
    {
        var service = Specs.Service("web", image: "wiki:1");
        service.Container.Mounts.Add(new MountSpec { Target = "/cache" });
        Assert.Empty(UnnamedVolumes.Resolve(service, ["/srv/data"]));
        service.Replicas = 2;
        Assert.Equal(
            ["service web: image wiki:1 stores data in /srv/data, for which the file has no volume, so each replica "
                + "has other files, and loses them in a move; add \"data:/srv/data\" to the service's `volumes`, and "
                + "data: to `volumes` at the top level"],
            UnnamedVolumes.Resolve(service, ["/srv/data", "/tmp"]));
        Assert.Equal(["/cache", "/srv/data", "/tmp"], service.Container.UnnamedVolumes);
    }

    [Fact]
    public void A_preview_gives_way_on_the_node_that_has_the_data_of_a_slot()
    {
        _cluster.Do(Specs.Put(Specs.Stack("shop", Db("app").Reserve(3, 1))));
        _cluster.Settle();
        var home = Node();
        _cluster.Do(Specs.Scale("shop/db", 0));
        _cluster.Settle();
        var beside = Specs.Service("web").Reserve(3, 1).With(spec => spec.Constraints.Add($"node.id=={home}"));
        _cluster.Do(Specs.Put(PreviewSpec.Of(Specs.Stack("shop.pr-1", beside)).Spec));
        _cluster.Settle();
        Assert.Equal(1, _cluster.Running("shop.pr-1/web"));

        _cluster.Do(Specs.Scale("shop/db", 1));
        _cluster.Settle();

        Assert.Equal((0, home), (_cluster.Running("shop.pr-1/web"), Node()));
    }

    private string Node() => _cluster.State.ReplicasOf("shop/db").All.Single(r => r.IsLive()).NodeId;

    private static ServiceSpec Db(string image) => Specs.Service("db", image: image).With(s => s.Container.UnnamedVolumes.Add("/data"));
}
