using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Backups;
using Orchestrator.Tests.Model.Risks;
using Xunit;

using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Rehearsals;

public sealed class SavePlanTests
{
    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    [Theory]
    [InlineData("mariadb:10.11", "mariadb:11.8", "/var/lib/mysql", true)]
    [InlineData("mariadb", "mariadb", "/var/lib/mysql", true)]
    [InlineData("host:5000/mariadb:lts", "host:5000/mariadb:lts", "/var/lib/mysql", true)]
    [InlineData("mariadb:11", "mariadb:11", "/var/lib/mysql", false)]
    [InlineData("app:1", "app:2", "/uploads", false)]
    public void Only_another_release_of_a_known_database_is_a_conversion(
        string before, string after, string target, bool converts)
    {
        ServiceSpec Of(string image, string digest) => Database(target)
            .With(spec => (spec.Container.Image, spec.Container.ImageDigest) = (image, digest));
        _cluster.Apply("shop", Of(before, "sha256:1"));

        Assert.Null(SavePlan.FindConversion(_cluster.State, Specs.Stack("shop", Of(before, "sha256:1"))));
        Assert.Equal(
            converts ? "db" : null,
            SavePlan.FindConversion(_cluster.State, Specs.Stack("shop", Of(after, "sha256:2"))));
    }

    [Fact]
    public void A_database_comes_first_and_is_saved_whole_although_its_schedule_lacks_a_volume()
    {
        var log = new MountSpec { Source = "log", Target = "/log", NoBackup = true };
        var app = Service("app", Volume("files"), new MountSpec { Source = "cache", NoBackup = true });
        _cluster.Apply("shop", app, Database("/var/lib/mysql").With(spec => spec.Container.Mounts.Add(log)));

        Assert.Equal(
            ["shop_data, shop_log: 0", "shop_files: 1"],
            SavePlan.Of(_cluster.State, "shop").Select(plan => $"{plan.Names}: {plan.Schedules.Count}"));
    }

    [Theory]
    [InlineData("- S", 0, 1), InlineData("- S R", 0, 1), InlineData("- S - S", 0, 3), InlineData("- S -", 1, 1)]
    [InlineData("- S -", 0, 0), InlineData("- D", 0, 0), InlineData("- D", 1, 1), InlineData("- S", 2, 0)]
    public void Without_a_number_only_the_last_release_brings_its_data_and_only_once(string history, int to, int found)
    {
        // The letters stand for a saved release, one whose data is back, and a rollback.
        var applies = history.Split(' ').Select((kind, index) => new StackApply
        {
            Stack = "shop", Number = index + 1, Rollback = kind == "R",
            Saved = kind is "S" or "D" ? new DataSave { IsRestored = kind == "D" } : null,
        });

        var (moment, obstacle) = SavedMoment.Choose([.. applies], to);

        Assert.Equal(found, moment?.Programs.Number ?? 0);
        Assert.Equal(found == 0, obstacle.Contains("--to 1 returns to 1970", StringComparison.Ordinal));
    }

    private static ServiceSpec Database(string target) =>
        Service("db", Volume("data")).With(spec => spec.Container.Mounts[0].Target = target);
}
