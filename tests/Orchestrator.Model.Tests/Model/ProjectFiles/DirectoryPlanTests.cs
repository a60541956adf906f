using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

public sealed class DirectoryPlanTests
{
    [Fact]
    public void A_file_with_a_mount_of_its_own_gets_its_edits()
    {
        var sent = new Dictionary<string, ListedFile> { ["a"] = new ListedFile { Content = "1" } };
        var offered = new Dictionary<string, ListedFile> { ["a"] = new ListedFile { Content = "2" } };
        var plan = new DirectoryPlan(sent, name => sent[name].Content, _ => [], mounted: ["a"]);

        Assert.Equal(["changed a"], plan.Describe(plan.Edits(offered, [""])));
    }

    [Theory]
    [InlineData("app.db-wal", true)]
    [InlineData("app.db-journal", true)]
    [InlineData("other.db-wal", false)]
    public void No_journal_is_put_beside_the_database_of_a_container(string journal, bool isRefused)
    {
        var offered = new Dictionary<string, ListedFile> { [journal] = new ListedFile { Content = "2" } };
        var plan = new DirectoryPlan(
            new Dictionary<string, ListedFile>(), name => name == "app.db" ? "1" : "", _ => ["app.db"], mounted: []);

        Assert.Equal(isRefused, plan.FindObstacle(plan.Edits(offered, [""])) is not null);
    }
}
