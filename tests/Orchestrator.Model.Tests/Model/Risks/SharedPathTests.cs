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
}
