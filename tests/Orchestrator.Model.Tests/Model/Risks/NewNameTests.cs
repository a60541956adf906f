using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>A project whose file has got another name does not begin empty. An empty directory means a pasted file.
/// </summary>
public sealed class NewNameTests
{
    private const string File = "compose.yaml";

    private readonly RiskyCluster _cluster = new RiskyCluster();

    [Theory]
    [InlineData("/shop", File, "/shop", File, true), InlineData("", File, "", File, true)]
    [InlineData("/shop", File, "", File, true), InlineData("/shop", File, "/wiki", File, false)]
    [InlineData("/shop", File, "/shop", "", false), InlineData("/shop", "", "/shop", File, false)]
    [InlineData("", File, "", "", false), InlineData("", "", "", File, false)]
    public void A_rename_stops_also_after_the_removal(string old, string oldFile, string next, string file, bool stops)
    {
        _cluster.Do(Put("shop", old, oldFile));
        Assert.Equal(stops, FindRisks(Put("store", next, file)).Count > 0);

        Remove("shop");

        Assert.Equal(stops, FindRisks(Put("store", next, file)).Count > 0);
    }

    [Theory]
    [InlineData("tag", true), InlineData("variable", true)]
    [InlineData("host", false), InlineData("password", false), InlineData("program", false)]
    public void A_pasted_file_is_known_by_what_a_second_site_must_change(string edit, bool stops)
    {
        _cluster.Do(Put("shop", "", File, Db(Volume("data")), Specs.Service("web").Route("shop.test")));
        Remove("shop");
        var db = Db(Volume("data"), image: edit == "program" ? "mysql" : edit == "tag" ? "postgres:18" : "postgres:17");
        var web = Specs.Service("web").Route(edit == "host" ? "store.test" : "shop.test");
        if (edit is "password" or "variable")
            (edit == "password" ? db : web).Container.Environment["WORD"] = "new";

        Assert.Equal(stops, FindRisks(Put("store", "", File, db, web)).Count > 0);
    }

    [Fact]
    public void The_advice_for_a_removed_stack_keeps_its_data()
    {
        _cluster.Do(Put("shop", "/shop", File));
        Remove("shop");
        Assert.Contains("`orc stack rename shop store`", FindRisks(Put("store", "/shop", File)).Single().Describe());

        Assert.Empty(_cluster.Do(Put("shop", "/shop", File)));
        _cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });

        Assert.Empty(_cluster.Do(Put("store", "/shop", File)));
        Assert.Equal(["shop_data"], _cluster.Cluster.State.Volumes.Keys);
    }

    [Theory, InlineData("is empty"), InlineData("has a fixed name"), InlineData("was renamed")]
    public void A_volume_that_loses_nothing_stops_nothing(string volume)
    {
        var db = Db(new MountSpec { Source = "data", VolumeId = volume == "has a fixed name" ? "rows" : "" });
        _cluster.Do(Put("shop", "/shop", File, db));
        Remove("shop");
        if (volume == "was renamed")
            _cluster.Do(new Operation { RenameVolume = new RenameVolume { Name = "shop_data", To = "store_data" } });
        var put = Put("store", "/shop", File, db);
        _cluster.Facts = _cluster.Facts with { Survey = (_, _) => new DataSurvey { IsEmpty = volume == "is empty" } };

        Assert.Empty(FindRisks(put));
    }

    private void Remove(string stack) => _cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = stack } });

    private List<ChangeFinding> FindRisks(Operation put) =>
        [.. _cluster.Find(put).Where(finding => finding.Weight == FindingWeight.Risk)];

    private Operation Put(string stack, string directory, string namedBy, params ServiceSpec[] services)
    {
        var put = _cluster.Put(stack, services.DefaultIfEmpty(Db(Volume("data"))));
        put.PutStack.Project = new ProjectRecord
        {
            NamedBy = namedBy, Identity = directory.Length > 0 ? new ProjectIdentity { Directory = directory } : null,
        };
        _cluster.Facts = new ChangeFacts { NamedBy = namedBy };
        return put;
    }
}
