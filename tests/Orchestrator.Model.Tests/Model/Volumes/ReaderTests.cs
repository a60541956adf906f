using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A replica runs where the files of its mounts are, whoever has put them there.</summary>
public sealed class ReaderTests
{
    private const string Media = "/srv/media";

    private readonly RiskyCluster _cluster = new RiskyCluster("a", "b", "c");

    private FakeCluster Fake => _cluster.Cluster;

    private IEnumerable<string> PlayerNodes => Fake.Live("player").Select(replica => replica.NodeId).Distinct();

    [Theory]
    [InlineData(Media, true), InlineData($"{Media}/songs", true), InlineData($"{Media}/songs", false)]
    [InlineData("/srv", true)]
    public void A_service_follows_the_writer_of_another_stack(string path, bool onlyReads)
    {
        Download("b");

        _cluster.Apply(Specs.Service("player").Mount("settings").Bind(path, onlyReads));

        Assert.Equal(["b"], PlayerNodes);
        Assert.Equal(path != "/srv", VolumeNames.FoundBy(Fake.State, Fake.Live("player").Single()).Any(IsMedia));
    }

    [Fact]
    public void A_reader_that_runs_elsewhere_is_not_replaced()
    {
        _cluster.Apply(Specs.Service("player").Bind(Media, readOnly: true));
        var running = Fake.Live("player").Single();

        Download(running.NodeId == "a" ? "b" : "a");
        Fake.Settle(600_000);

        Assert.Equal(running.Id, Fake.Live("player").Single().Id);
    }

    [Theory, InlineData("b", 0), InlineData("c", 1)]
    public void A_reader_whose_own_data_is_elsewhere_is_a_question_while_it_stays_there(string node, int questions)
    {
        Download("b");
        _cluster.Apply(On(node, Specs.Service("player").Mount("settings")));

        var findings = _cluster.DoAsScript(
            _cluster.Put("shop", Specs.Service("player").Mount("settings").Bind(Media, readOnly: true)));
        Fake.Settle(60_000);

        Assert.Equal((questions, questions), (findings.Count, _cluster.Questions.Count));
    }

    [Theory, InlineData("c", "c"), InlineData("b c", "b c"), InlineData("a b c", "a b c"), InlineData("", "a b c")]
    public void A_path_that_only_some_nodes_have_ties_its_readers(string holders, string nodes)
    {
        _cluster.Do(Ask(Specs.Service("player", 3).Bind(Media, readOnly: true), Media, holders));

        Assert.Equal(nodes.Split(' '), PlayerNodes.Order());
    }

    [Fact]
    public void A_replica_for_each_node_starts_without_the_path_and_is_a_question()
    {
        var player = Specs.Service("player", 3).Bind(Media, readOnly: true).With(spec => spec.MaxReplicasPerNode = 1);

        var findings = _cluster.DoAsScript(Ask(player, Media, "b c"));

        Assert.Equal(["a", "b", "c"], PlayerNodes.Order());
        Assert.Equal(("empty-mount", 1), (findings.Single().Kind.Name, _cluster.Questions.Count));
        Assert.Empty(_cluster.Find(Ask(player, Media, "b c")));
    }

    [Fact]
    public void A_lack_of_memory_on_the_holder_leaves_a_question_until_the_files_are_copied()
    {
        var player = Specs.Service("player", 2).Bind(Media, readOnly: true).Reserve(0.1, 5000);

        _cluster.Do(Ask(player, Media, "c"));
        Assert.Equal((2, true), (Fake.Running("shop/player"), PlayerNodes.Contains("c")));
        Assert.Contains(Media, Assert.Single(_cluster.Questions).Problem);

        _cluster.Do(Ask(player, Media, "a b c"));
        Assert.Empty(_cluster.Questions);
    }

    [Fact]
    public void The_drain_of_the_last_holder_is_a_question_and_strands_nothing()
    {
        _cluster.Do(Ask(Specs.Service("player").Bind(Media, readOnly: true), Media, "c"));
        var drain = new UpdateNode { NodeId = "c", Availability = Availability.Drain };

        var findings = _cluster.DoAsScript(new Operation { UpdateNode = drain });
        Fake.Settle(6000);

        Assert.Equal("empty-mount", findings.Single().Kind.Name);
        Assert.Equal((1, false), (Fake.Running("shop/player"), PlayerNodes.Contains("c")));
    }

    [Fact]
    public void A_holder_that_is_down_stays_one_until_the_files_are_elsewhere()
    {
        var player = Specs.Service("player").Bind(Media, readOnly: true);
        _cluster.Do(Ask(player, Media, "c"));
        Fake.PowerOff("c");

        _cluster.Do(Ask(player, Media, "", silent: "c"));
        Assert.Equal(0, Fake.Running("shop/player"));
        _cluster.Do(Ask(player, Media, "a", silent: "c"));

        Assert.Equal(["a"], PlayerNodes);
    }

    [Theory, InlineData("c", 0), InlineData("", 1)]
    public void An_external_volume_is_found_on_its_node_or_stops_a_script(string holder, int risks)
    {
        var player = Specs.Service("player");
        player.Container.Mounts.Add(new MountSpec { Source = "songs", Target = "/songs", External = true });

        var findings = _cluster.DoAsScript(Ask(player, "songs", holder));

        Assert.Equal(Enumerable.Repeat(FindingWeight.Risk, risks), findings.Select(finding => finding.Weight));
        Assert.StartsWith(holder, PlayerNodes.Single());
    }

    private static bool IsMedia(KeyValuePair<string, string> found) => found.Key == Media;

    private static ServiceSpec On(string node, ServiceSpec service) =>
        service.With(spec => spec.Constraints.Add($"node.hostname=={node}"));

    private void Download(string node) =>
        _cluster.Do(_cluster.Put("download", On(node, Specs.Service("app").Bind(Media))));

    private Operation Ask(ServiceSpec service, string name, string holders, string silent = "")
    {
        var answers = Fake.State.Nodes.Keys.Except([silent]).ToDictionary(id => id, _ => new ExaminePathsResponse());
        foreach (var answer in holders.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(id => answers[id]))
            if (name.StartsWith('/'))
                answer.Paths[name] = NodePath.PathOwn;
            else
                answer.Surveys[name] = new DataSurvey();
        var put = _cluster.Put("shop", service);
        put.PutStack.Holders = FoundHolders.Of(Fake.State, put.PutStack.Spec, new NodeAnswers(answers));
        return put;
    }
}
