using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>Two stacks may mean to share a path, unless both have the same service.</summary>
public sealed class SharedPathTests
{
    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    [Fact]
    public void A_path_of_two_programs_is_a_note()
    {
        var player = Db(Path("/srv/media"), "player", "jellyfin");
        _shop.Apply(Db(Path("/srv/media"), "fetcher", "sonarr"));

        var note = Assert.Single(_shop.Find(_shop.Put("play", player)));

        Assert.Equal((FindingWeight.Note, ""), (note.Weight, note.Id));
    }

    [Fact]
    public void The_same_service_twice_stays_a_risk()
    {
        _shop.Apply(Db(Path("/srv/db")));

        Assert.Equal(FindingKind.SecondWriter, Assert.Single(_shop.Find(_shop.Put("store", Db(Path("/srv/db"))))).Kind);
    }

    [Fact]
    public void A_stored_entry_with_questions_replays()
    {
        _shop.Apply(Db(Path("/srv/db")));
        // The stack "shop", and one added question with the id "q".
        var note = NoteQuestions.Parser.ParseFrom(Convert.FromHexString("0a0473686f7012030a0171"));

        Assert.Null(_shop.Cluster.Propose(new Operation { NoteQuestions = note }).Refusal);
    }
}
