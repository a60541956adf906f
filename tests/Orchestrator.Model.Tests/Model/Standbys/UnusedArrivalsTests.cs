using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class UnusedArrivalsTests
{
    private readonly FakeCluster _cluster = new();

    [Fact]
    public void Only_an_arrival_that_neither_the_state_nor_a_transfer_names_is_unused()
    {
        var prefix = UnusedArrivals.PrefixOf(_cluster.State);
        _cluster.AddNode("a");
        _cluster.Do(new Operation { PutVolume = new() { Name = "data", NodeId = "a", Arrival = prefix + "1" } });

        var unused = Find(_cluster.State, [prefix + "2"], prefix + "1", prefix + "2", prefix + "3", prefix + "3");

        Assert.Equal([KeyValuePair.Create(prefix + "3", 0L)], unused);
    }

    [Fact]
    public void An_arrival_from_before_a_restore_of_the_cluster_stays_for_days()
    {
        var arrival = UnusedArrivals.PrefixOf(_cluster.State) + "1";

        _cluster.Restore(_cluster.State);

        Assert.Equal([KeyValuePair.Create(arrival, UnusedArrivals.ForeignMs)], Find(_cluster.State, [], arrival));
    }

    // The reporting node has joined again, so its id is not the one in the state.
    private static Dictionary<string, long> Find(ClusterState state, string[] running, params string[] reported)
    {
        var reports = new Dictionary<string, StandbyReport> { ["b"] = new() { Arrivals = { reported } } };
        return new UnusedArrivals(state, running, new StandbyFacts(reports, 1, _ => default)).On("b");
    }
}
