using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A change that leaves all files is only a question, which stays visible while it is true.</summary>
public sealed class OpenQuestionTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    [Theory]
    [InlineData("/data", "anonymous-volume")]
    [InlineData("/var/lib/postgresql/data", "other-data")]
    public void A_drain_is_a_risk_only_for_the_anonymous_volume_of_a_database(string target, string kind)
    {
        _shop.Apply(Specs.Service("db").With(spec => spec.Container.UnnamedVolumes.Add(target)));

        Assert.Equal(kind, Assert.Single(_shop.Find(DrainOfDb())).Kind.Name);
    }

    [Theory, InlineData(false, 1), InlineData(true, 0)]
    public void The_files_that_a_drain_has_left_are_shown_unless_somebody_has_accepted_it(bool accepts, int shown)
    {
        _shop.Apply(Unnamed());

        _shop.DoAsScript(DrainOfDb(), accepts);
        _shop.Cluster.Settle(60_000);

        Assert.Equal(shown, _shop.Questions.Count);
    }

    [Fact]
    public void A_path_of_two_programs_is_shown_until_the_file_shares_it()
    {
        var player = Db(Path("/srv/media"), "player", "jellyfin");
        _shop.Apply(Db(Path("/srv/media"), "fetcher", "sonarr"));

        Assert.Equal(FindingKind.SharedPath, Assert.Single(_shop.DoAsScript(_shop.Put("play", player))).Kind);
        _shop.Do(_shop.Put("play", player.With(spec => spec.Container.Image = "jellyfin:2")));
        Assert.StartsWith("play/player and shop/fetcher both write", Assert.Single(_shop.Questions).Problem);

        _shop.Do(_shop.Put("play", player.With(spec => spec.VolumeOverlap = true)));
        Assert.Empty(_shop.Questions);
    }

    [Fact]
    public void The_same_service_twice_stays_a_risk()
    {
        _shop.Apply(Db(Path("/srv/db")));

        Assert.Equal(FindingKind.SecondWriter, Assert.Single(_shop.Find(_shop.Put("store", Db(Path("/srv/db"))))).Kind);
    }

    [Fact]
    public void An_entry_below_the_sixth_level_stores_no_question()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Fifth } });

        Assert.NotNull(cluster.Propose(new Operation { NoteQuestions = new NoteQuestions() }).Refusal);
    }

    private Operation DrainOfDb() => new Operation
    {
        UpdateNode = new UpdateNode
        {
            NodeId = _shop.Cluster.Live("db").Single().NodeId, Availability = Availability.Drain,
        },
    };
}
