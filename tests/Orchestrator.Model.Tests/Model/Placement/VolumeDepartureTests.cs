using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Placement;

public sealed class VolumeDepartureTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a");

    [Fact]
    public void Volumes_leave_together_if_a_chain_of_replicas_joins_them()
    {
        _shop.Apply(
            Specs.Service("web").Mount("uploads").Mount("cache"), Specs.Service("db").Mount("data"),
            Specs.Service("worker").Mount("uploads").Mount("jobs"),
            new ServiceSpec(Specs.Service("logs").Mount("own")) { Mode = ServiceMode.Global });
        _shop.Cluster.AddNode("b");

        Assert.Equal(["shop_cache shop_jobs shop_uploads > b", "shop_data > b"], Plan());
    }

    [Fact]
    public void The_node_has_room_for_all_replicas_of_the_group()
    {
        _shop.Apply(
            Specs.Service("web").Mount("data").Reserve(0, 2000),
            Specs.Service("worker").Mount("data").Reserve(0, 2000));
        _shop.Cluster.AddNode("small", cpus: 64, memoryMiB: 3000);
        Assert.Equal(["shop_data > "], Plan());

        _shop.Cluster.AddNode("large");

        Assert.Equal(["shop_data > large"], Plan());
        _shop.Cluster.Drain("large");
        Assert.Equal(["shop_data > "], Plan());
    }

    [Fact]
    public void The_rest_of_an_interrupted_move_follows_the_first_volume()
    {
        _shop.Apply(Specs.Service("db").Mount("data").Mount("log"));
        _shop.Cluster.AddNode("b", cpus: 64, memoryMiB: 65_536);
        _shop.Cluster.AddNode("c");
        var hold = new HoldVolume { Name = "shop_data", NodeId = "a", Reason = "is being moved", Stop = true };
        _shop.Do(new Operation { HoldVolume = hold });
        var move = new ReleaseVolume { Name = "shop_data", NodeId = "a", MovedTo = "c", Arrival = "1" };
        _shop.Do(new Operation { ReleaseVolume = move });

        Assert.Equal(["shop_log > c"], Plan());
    }

    [Fact]
    public void A_reader_and_a_neighbour_with_volumes_of_their_own_leave_with_the_writer()
    {
        _shop.Apply(
            Specs.Service("db").Bind("/srv/db"), Specs.Service("web").Mount("cache").Bind("/srv/db/a", readOnly: true),
            Specs.Service("tool").Mount("notes").With(tool => tool.Affinity.Add("db")));
        _shop.Cluster.AddNode("b");

        Assert.Equal(["/srv/db shop_cache shop_notes > b"], Plan());
    }

    [Fact]
    public void The_node_has_the_paths_that_the_service_only_reads()
    {
        var put = _shop.Put("shop", Specs.Service("db").Mount("data").Bind("/srv/media", readOnly: true));
        put.PutStack.Holders = new() { Data = { new DataHolders { Name = "/srv/media", NodeIds = { "a", "c" } } } };
        _shop.Do(put);
        _shop.Cluster.AddNode("b");
        _shop.Cluster.AddNode("c");

        Assert.Equal(["shop_data > c"], Plan());
    }

    private IEnumerable<string> Plan()
    {
        _shop.Cluster.Drain("a", movesVolumes: true);
        return from departure in VolumeDepartures.Of(_shop.Cluster.State)
               let volumes = string.Join(' ', departure.Volumes.Order(StringComparer.Ordinal))
               orderby volumes
               select $"{volumes} > {string.Join(' ', departure.Targets.Select(node => node.Id))}";
    }
}
