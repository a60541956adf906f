using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Backups;
using Orchestrator.Tests.Model.Risks;
using Xunit;

using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Rehearsals;

public sealed class ProofsTests
{
    private const long HourMs = 3_600_000, MiB = 1 << 20;

    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    public ProofsTests()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Report("", "shop_data");
    }

    private long NowMs => _cluster.Cluster.NowMs;

    [Fact]
    public void A_stack_is_proved_after_its_first_hour_and_then_once_in_each_week()
    {
        Assert.Null(Proofs.FindDue(_cluster.State, NowMs));

        var hours = Run(hours: 24 * 28, error: "");

        Assert.Equal(1, hours[0]);
        Assert.Equal([168, 168, 168], hours.Skip(2).Zip(hours.Skip(1), (later, earlier) => later - earlier));
    }

    [Fact]
    public void A_failure_is_a_finding_and_is_tried_again_with_each_daily_backup()
    {
        Assert.InRange(Run(hours: 24 * 5, error: "service db does not start").Count, 5, 7);
        Note(new BackupProof { SkippedMs = NowMs, Skipped = "no room" });

        Assert.EndsWith("service db does not start", Assert.Single(Proofs.Findings(_cluster.State)).Problem);
        Note(new BackupProof { AtMs = NowMs });
        Assert.Empty(Proofs.Findings(_cluster.State));
    }

    [Fact]
    public void A_schedule_without_rehearsals_makes_none_and_ends_the_finding()
    {
        Note(new BackupProof { AtMs = NowMs, Error = "it crashes" });
        _cluster.Plan(new BackupPlan { Everything = true, Rehearse = BackupTimes.Off });
        _cluster.Cover();

        Assert.Empty(Run(hours: 24 * 8, error: ""));
        Assert.Empty(Proofs.Findings(_cluster.State));
    }

    [Theory]
    [InlineData(40 * MiB, 5000 * MiB, true), InlineData(40 * MiB, 300 * MiB, false), InlineData(0, MiB, false)]
    public void Only_a_much_smaller_backup_lacks_data(long restoredBytes, long presentBytes, bool fails) =>
        Assert.Equal(fails, Proofs.Compare("shop_data", restoredBytes, presentBytes) is not null);

    private void Note(BackupProof proof) =>
        _cluster.Cluster.Do(new Operation { NoteProof = new BackupProof(proof) { Stack = "shop" } });

    /// <returns>The hours in which a proof was due.</returns>
    private List<int> Run(int hours, string error)
    {
        var due = new List<int>();
        foreach (var hour in Enumerable.Range(1, hours))
        {
            var (nowMs, schedule) = (NowMs + (hour * HourMs), _cluster.Data("shop_data").Schedule!);
            if (VolumeSchedules.NextMs(schedule) <= nowMs)
            {
                Assert.Null(Proofs.FindDue(_cluster.State, nowMs));
                _cluster.Cluster.Do(VolumeSchedules.Report(schedule, new ClusterBackupReport { AtMs = nowMs }));
            }
            if (Proofs.FindDue(_cluster.State, nowMs) is null)
                continue;
            due.Add(hour);
            Note(new BackupProof { AtMs = nowMs, Error = error });
        }
        return due;
    }
}
