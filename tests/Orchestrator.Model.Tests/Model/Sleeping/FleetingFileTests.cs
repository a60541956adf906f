using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class FleetingFileTests
{
    [Theory, InlineData("shop.pr-1", 0, true), InlineData("shop.pr-1", 8000, false), InlineData("shop", 0, false)]
    public void Only_a_sleep_that_nobody_has_asked_for_waits_for_files(string stack, long afterMs, bool areKept)
    {
        var spec = new ServiceSpec { Sleep = new SleepSpec { AfterMs = afterMs } };

        Assert.Equal(areKept, FleetingFiles.AreKept(new Service { Stack = stack, Spec = spec }));
    }

    [Theory]
    [InlineData(MountType.Tmpfs, "/data", "the tmpfs /data"), InlineData(MountType.Tmpfs, "/tmp", "the job migrate")]
    [InlineData(MountType.Volume, "/data", "no warning")]
    public void A_database_without_a_volume_gets_a_warning(MountType type, string target, string expected)
    {
        var db = SleepStory.Sleeper("db");
        db.Container.Mounts.Add(new MountSpec { Type = type, Target = target });
        var migrate = SleepStory.Needing(Specs.Service("migrate"), "db").With(spec => spec.Job = new JobSpec());

        Assert.Contains(expected, FleetingFiles.FindWarning(Specs.Stack("shop", db, migrate), db) ?? "no warning");
    }
}
