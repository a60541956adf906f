using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A node has files in a volume of which the cluster has no record, as after <c>orc run -v</c>.</summary>
public sealed class UnrecordedVolumeTests
{
    private readonly RiskyCluster _cluster = new RiskyCluster("a", "b", "c");

    private FakeCluster Fake => _cluster.Cluster;

    private static ServiceSpec Db => Specs.Service("db").Mount("data");

    [Theory, InlineData("a"), InlineData("b"), InlineData("c")]
    public void The_replica_goes_to_the_files(string node)
    {
        Assert.Empty(_cluster.Do(Ask($"{node}:shop_data", Db)));

        Assert.Equal([node], Fake.Holders());
    }

    [Fact]
    public void The_replica_waits_for_a_drained_node()
    {
        Fake.Drain("c");

        _cluster.Do(Ask("c:shop_data", Db));

        Assert.Equal("", Fake.Place());
    }

    [Fact]
    public void Each_stable_slot_goes_to_its_own_files()
    {
        var db = Db.With(spec => (spec.Replicas, spec.StableIdentity) = (2, true));

        Assert.Empty(_cluster.Do(Ask("c:shop_data.1 b:shop_data.2", db)));

        Assert.Equal(["c", "b"], Fake.Live("db").OrderBy(replica => replica.Slot).Select(replica => replica.NodeId));
    }

    [Fact]
    public void A_service_that_is_placed_earlier_does_not_lead_a_common_volume_away()
    {
        _cluster.Do(Ask("c:shop_data", Specs.Service("api").Mount("sockets"), Db.Mount("sockets")));

        Assert.Equal(["c"], Fake.Holders());
    }

    [Theory]
    [InlineData("c:shop_data", "a", 1), InlineData("b:shop_data c:shop_log", "", 2)]
    [InlineData("b:shop_data c:shop_data", "", 1), InlineData("b:shop_data c:shop_data", "c", 0)]
    [InlineData("b:shop_data c:shop_data c:shop_log", "", 0)]
    public void Files_that_are_out_of_reach_or_ambiguous_stop_the_apply(string files, string node, int risks)
    {
        var db = Db.Mount("log");
        if (node.Length > 0)
            db.Constraints.Add($"node.hostname=={node}");

        Assert.Equal(risks, _cluster.Examine(Ask(files, db)).Count);
    }

    [Fact]
    public void An_empty_volume_ties_nothing()
    {
        var answers = new Dictionary<string, ExaminePathsResponse>
        {
            ["c"] = new ExaminePathsResponse { Surveys = { ["shop_data"] = new DataSurvey { IsEmpty = true } } },
        };
        var spec = _cluster.Put("shop", Db).PutStack.Spec;

        Assert.Empty(FoundHolders.Of(Fake.State, spec, new NodeAnswers(answers)).Data);
    }

    /// <param name="files">Words such as NODE:VOLUME.</param>
    private Operation Ask(string files, params ServiceSpec[] services)
    {
        var answers = Fake.State.Nodes.Keys.ToDictionary(id => id, _ => new ExaminePathsResponse());
        foreach (var words in files.Split(' ').Select(word => word.Split(':')))
            answers[words[0]].Surveys[words[1]] = new DataSurvey();
        var put = _cluster.Put("shop", services);
        put.PutStack.Holders = FoundHolders.Of(Fake.State, put.PutStack.Spec, new NodeAnswers(answers));
        return put;
    }
}
