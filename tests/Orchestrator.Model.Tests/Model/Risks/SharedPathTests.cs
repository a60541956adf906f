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
    public void The_questions_in_a_log_of_the_seventh_level_give_the_same_state_as_then()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Seventh } });
        var note = new NoteQuestions { Stack = "shop", Added = { new OpenQuestion { Id = "q" } } };

        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web"))), new Operation { NoteQuestions = note });
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 2))));

        Assert.Equal(note.Added, cluster.State.Stacks["shop"].Questions);
    }
}
