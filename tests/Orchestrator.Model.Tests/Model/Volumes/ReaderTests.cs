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
    public void A_reader_whose_own_data_is_elsewhere_stops_a_script(string node, int risks)
    {
        Download("b");
        _cluster.Apply(On(node, Specs.Service("player").Mount("settings")));

        var findings = _cluster.Find(
            _cluster.Put("shop", Specs.Service("player").Mount("settings").Bind(Media, readOnly: true)));

        Assert.Equal(Enumerable.Repeat(FindingWeight.Risk, risks), findings.Select(finding => finding.Weight));
    }

    [Theory, InlineData("c", "c"), InlineData("b c", "b c"), InlineData("a b c", "a b c"), InlineData("", "a b c")]
    public void A_path_that_only_some_nodes_have_ties_its_readers(string holders, string nodes)
    {
        _cluster.Do(Ask(Specs.Service("player", 3).Bind(Media, readOnly: true), Media, holders));

        Assert.Equal(nodes.Split(' '), PlayerNodes.Order());
    }

    [Theory, InlineData("limit"), InlineData("memory")]
    public void A_replica_without_room_on_the_holders_stops_a_script_once_and_waits_for_the_files(string lack)
    {
        ServiceSpec Player(string image) => Specs.Service("player", 3, image).Bind(Media, readOnly: true)
            .Reserve(0.1, lack == "memory" ? 5000 : 1).With(spec => spec.MaxReplicasPerNode = lack == "limit" ? 1 : 0);

        AssertIsRisk(_cluster.DoAsScript(Ask(Player("app"), Media, "b c")));
        Assert.Equal(["", "b", "c"], PlayerNodes.Order());
        Assert.Empty(_cluster.Find(Ask(Player("app:2"), Media, "b c")));

        _cluster.Do(Ask(Player("app"), Media, "a b c"));
        Assert.Equal(["a", "b", "c"], PlayerNodes.Order());
    }

    [Theory, InlineData("c", true), InlineData("b c", false)]
    public void The_drain_of_the_last_holder_stops_a_script_and_starts_nothing_empty(string holders, bool isLast)
    {
        _cluster.Do(Ask(Specs.Service("player").Bind(Media, readOnly: true), Media, holders));
        var drain = new UpdateNode { NodeId = PlayerNodes.Single(), Availability = Availability.Drain };

        var findings = _cluster.DoAsScript(new Operation { UpdateNode = drain });
        Fake.Settle(60_000);

        Assert.Equal(isLast, findings.Any(finding => finding.Weight == FindingWeight.Risk));
        Assert.DoesNotContain("a", PlayerNodes);
        Assert.Equal(isLast, !PlayerNodes.Any(node => node.Length > 0 && node != drain.NodeId));
    }

    [Fact]
    public void A_scale_beyond_the_holders_stops_a_script()
    {
        var player = Specs.Service("player").Bind(Media, readOnly: true).With(spec => spec.MaxReplicasPerNode = 1);
        _cluster.Do(Ask(player, Media, "b c"));

        Assert.Empty(_cluster.Find(Specs.Scale("shop/player", 2)));
        AssertIsRisk(_cluster.Find(Specs.Scale("shop/player", 3)));
    }

    [Fact]
    public void A_constraint_that_excludes_all_holders_stops_a_script()
    {
        _cluster.Do(Ask(Specs.Service("player").Bind(Media, readOnly: true), Media, "c"));

        AssertIsRisk(_cluster.Find(Ask(On("a", Specs.Service("player").Bind(Media, readOnly: true)), Media, "c")));
    }

    [Fact]
    public void An_update_stops_a_script_if_a_replica_that_runs_without_the_files_would_get_no_successor()
    {
        ServiceSpec Player(string image) =>
            Specs.Service("player", 3, image).Bind(Media, readOnly: true).With(spec => spec.MaxReplicasPerNode = 1);
        _cluster.Do(Ask(Player("app"), Media, ""));

        Assert.Empty(_cluster.Do(Ask(Player("app"), Media, "b c")));
        AssertIsRisk(_cluster.Find(Ask(Player("app:2"), Media, "b c")));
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

    private static void AssertIsRisk(IReadOnlyList<ChangeFinding> findings) =>
        Assert.Equal(("empty-mount", FindingWeight.Risk), (findings.Single().Kind.Name, findings[0].Weight));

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
