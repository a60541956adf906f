using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Volumes.DataCluster;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A user's choice ends the wait, and no later report undoes it.</summary>
public sealed class CopyChoiceTests
{
    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    [InlineData("c")]
    public void The_chosen_rival_gets_the_slot_and_is_newer_than_all_others(string chosen)
    {
        var cluster = Start();
        cluster.AddRival("b");
        cluster.AddRival("c");
        cluster.Settle();
        var before = cluster.State;

        cluster.Do(cluster.Keep(chosen));
        cluster.Settle();

        Assert.Equal([chosen], cluster.Holders());
        Assert.Equal(chosen, cluster.Place());
        Assert.All(before.Volumes[Data].Copies, copy =>
            Assert.Equal(DataOrder.Newer, DataIdentities.Compare(cluster.Copy(chosen).Identity, copy.Identity)));
        Assert.True(DataRules.Matches(cluster.Copy(chosen).Identity, "", before.FilesOn(chosen)[0]));
        Assert.Equal(3, cluster.State.Volumes[Data].Copies.Count);
    }

    [Fact]
    public void Old_files_are_chosen_only_after_the_replica_on_the_new_ones_has_ended()
    {
        var cluster = Start();
        cluster.Move("b");
        Assert.Contains("may still write", cluster.Propose(cluster.Keep("a")).Refusal?.ToString());
        cluster.PowerOff("b");
        cluster.Do(NodeRemoval.Operations(cluster.State, cluster.State.Nodes["b"], force: true));

        cluster.Do(cluster.Keep("a"));
        cluster.Settle();

        Assert.Equal("a", cluster.Place());
        Assert.True(cluster.Copy("b").LeftBehind);
    }

    [Fact]
    public void Files_that_the_cluster_did_not_know_become_those_of_the_record()
    {
        var cluster = Start();
        var found = new StoredVolume { Arrival = "unknown", Identity = DataIdentities.First("other", "a") };

        cluster.Do(new Operation
        {
            KeepVolume = new KeepVolume { Name = Data, NodeId = "a", Arrival = found.Arrival, Found = found.Identity },
        });

        Assert.True(DataRules.Matches(cluster.Copy("a").Identity, cluster.Copy("a").Arrival, found));
    }

    [Fact]
    public void The_volumes_of_a_slot_are_chosen_together_and_those_of_other_services_are_not()
    {
        var cluster = Start(Specs.Service("db").Mount("data").Mount("log"));
        cluster.Apply(
            Specs.Service("db").Mount("data").Mount("log"),
            Specs.Service("web").Mount("files").With(web => web.Constraints.Add("node.hostname==a")));
        cluster.AddRival("c");

        Assert.Equal(
            [Data, Log], CopyChoice.Together(cluster.State, cluster.State.Volumes[Data], "c").Select(v => v.Name));
    }

    [Fact]
    public void Files_of_another_origin_replace_a_slot_only_if_there_is_just_one()
    {
        var cluster = Start(Specs.Service("db").Mount("data").With(db => db.Constraints.Add("node.hostname!=d")));
        cluster.Do(new Operation { PutVolume = new PutVolume { Name = Data, NodeId = "d", Arrival = "restored" } });
        IEnumerable<string> GivenUp() =>
            CopyChoice.GivenUpFor(cluster.State.Volumes[Data], cluster.Copy("d")).Select(copy => copy.NodeId);
        Assert.Equal(["a"], GivenUp());

        cluster.Do(new Operation { PutVolume = new PutVolume { Name = Data, NodeId = "b", Arrival = "restored" } });
        cluster.Do(Specs.Scale("shop/db", 2));
        cluster.Settle();

        Assert.Empty(GivenUp());
    }

    [Fact]
    public void A_node_without_the_volume_cannot_be_chosen() => Assert.NotNull(
        Start().Propose(new Operation { KeepVolume = new KeepVolume { Name = Data, NodeId = "b" } }).Refusal);
}
