using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>The cluster remembers which data each mount has last written, and a new slot gets the latest copy.
/// </summary>
public sealed class UseRecordTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public UseRecordTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    [Fact]
    public void A_renamed_service_gets_the_copy_of_its_slot_and_not_an_abandoned_one()
    {
        Run(Db("db", 2));
        var home = _cluster.Live("db").Single(replica => replica.Slot == 1).NodeId;
        var web = Specs.Service("web", 2).With(spec => spec.Constraints.Add($"node.hostname=={home}"));
        Run(Db("db", 1), web);

        Run(Db("postgres", 1), web);

        Assert.Equal(home, _cluster.Live("postgres").Single().NodeId);
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("b", "a")]
    public void The_later_of_two_restores_wins(string first, string second)
    {
        foreach (var node in new[] { first, second })
            _cluster.Do(new Operation { PutVolume = new() { Name = "shop_data", NodeId = node, Arrival = node } });

        Run(Db("db", 1));

        Assert.Equal(second, _cluster.Live("db").Single().NodeId);
    }

    [Fact]
    public void The_record_of_a_mount_outlives_its_stack()
    {
        Run(Db("db", 1));
        var placed = User().UsedRevision;

        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();

        Assert.Equal(["/data"], User().Targets);
        Assert.True(User().UsedRevision > placed);
    }

    [Fact]
    public void An_upgrade_records_the_present_mounts_and_replaces_no_replica()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Fourth } });
        Run(Db("db", 1));
        var replica = _cluster.Live("db").Single().Id;
        Assert.Empty(User().Targets);

        _cluster.Do(new Operation { RaiseFormatLevel = new() { Level = FormatLevel.Fifth } });
        _cluster.Settle();

        Assert.Equal(["/data"], User().Targets);
        Assert.Equal(replica, _cluster.Live("db").Single().Id);
    }

    private static ServiceSpec Db(string name, int replicas) => Specs.Service(name, replicas)
        .With(spec => spec.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data" }));

    private VolumeUser User() => _cluster.State.Volumes["shop_data"].Copies.Single().UserOf("shop/db", 1)!;

    private void Run(params ServiceSpec[] services)
    {
        _cluster.Apply(services);
        _cluster.Settle();
    }
}
