using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class BackupScheduleCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task The_schedule_is_sent_with_the_password_and_shown_without_it()
    {
        _cluster.Backups.Plan = new() { Place = "/mnt/backups", Schedule = "@hourly", Keep = 5 };
        _cluster.Backups.Failed = new() { AtMs = 1, Error = "disk full" };
        string[] command = ["cluster", "backup", "schedule", "/mnt/backups", "--at", "hourly", "--keep", "5"];
        var (exitCode, output, error) = await _cluster.OrcAsync(command, "correct horse\n"u8.ToArray());
        Assert.Equal((0, ""), (exitCode, error));
        var request = Assert.Single(_cluster.Requests.OfType<ScheduleBackupsRequest>());
        var plan = new BackupPlan(_cluster.Backups.Plan) { Everything = true };
        Assert.Equal(("correct horse", plan), (request.Password, request.Plan));
        Assert.Contains("disk full", output, StringComparison.Ordinal);
        Assert.DoesNotContain("horse", output, StringComparison.Ordinal);
    }

    [Theory, InlineData(0), InlineData(2, "--all"), InlineData(2, "--incremental")]
    public async Task The_state_alone_is_saved_only_on_request(int expected, params string[] others)
    {
        string[] command = ["cluster", "backup", "schedule", "/mnt/backups", "--state-only", .. others];

        var (exitCode, _, _) = await _cluster.OrcAsync(command, "correct horse\n"u8.ToArray());

        Assert.Equal(expected, exitCode);
        Assert.Equal(expected == 0, _cluster.Requests.OfType<ScheduleBackupsRequest>().Any(each => each.StateOnly));
    }

    [Fact]
    public async Task Only_the_periods_that_are_named_are_sent_and_all_are_shown()
    {
        _cluster.Backups.Plan = new BackupPlan { Schedule = "@daily", Keep = 14, KeepWeekly = 8, KeepMonthly = 12 };
        string[] command = ["cluster", "backup", "schedule", "/mnt/backups", "--keep-monthly", "12"];

        var (_, output, _) = await _cluster.OrcAsync(command, "correct horse\n"u8.ToArray());

        var plan = Assert.Single(_cluster.Requests.OfType<ScheduleBackupsRequest>()).Plan;
        Assert.Equal((false, 12), (plan.HasKeepWeekly, plan.KeepMonthly));
        Assert.Contains("14, 8 weekly, 12 monthly", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Periods_without_a_place_are_refused()
    {
        var (exitCode, _, error) = await _cluster.OrcAsync(["cluster", "backup", "schedule", "--keep-weekly", "8"]);

        Assert.Equal(2, exitCode);
        Assert.Contains("need the PLACE", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_wish_for_incremental_backups_is_sent()
    {
        string[] command = ["volume", "backup", "schedule", "shop_data", "/mnt/backups", "--incremental"];
        var (exitCode, _, error) = await _cluster.OrcAsync(command, "correct horse\n"u8.ToArray());
        Assert.True(Assert.Single(_cluster.Requests.OfType<ScheduleVolumeRequest>()).Schedule.Incremental);
        Assert.True(exitCode == 0, error);
    }

    [Fact]
    public async Task The_file_of_an_incremental_backup_is_not_taken_for_an_archive()
    {
        var (_, _, error) = await _cluster.OrcAsync(["volume", "restore", "data", "volume-20261224T020000Z.restic"]);
        Assert.Contains("restic dump", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_word_now_runs_the_schedule()
    {
        _cluster.Backups.Plan = new() { Place = "/mnt/backups", Schedule = "@hourly", Keep = 5 };

        var (exitCode, _, error) = await _cluster.OrcAsync(["cluster", "backup", "now"]);

        Assert.True(_cluster.Requests.OfType<ScheduleBackupsRequest>().Last().Now);
        Assert.True(exitCode == 0, error);
    }

    [Theory, InlineData(1), InlineData(2, "--password-file", "/no/password")]
    public async Task The_word_now_is_never_taken_for_a_file(int expected, params string[] options)
    {
        var (exitCode, _, error) = await _cluster.OrcAsync(["cluster", "backup", "now", .. options]);

        Assert.Equal(expected, exitCode);
        Assert.Contains("run `orc cluster backup ./now`", error, StringComparison.Ordinal);
        Assert.DoesNotContain(_cluster.Requests.OfType<ScheduleBackupsRequest>(), request => request.Now);
    }

    [Fact]
    public async Task The_advised_path_means_a_file()
    {
        var (_, _, error) = await _cluster.OrcAsync(["cluster", "backup", "./now", "--password-file", "/no/password"]);

        Assert.Contains("/no/password", error, StringComparison.Ordinal);
        Assert.Empty(_cluster.Requests.OfType<ScheduleBackupsRequest>());
    }

    [Fact]
    public async Task Without_a_place_nothing_is_changed_and_no_password_is_read()
    {
        Assert.Equal(0, (await _cluster.OrcAsync(["cluster", "backup", "schedule"])).ExitCode);
        Assert.Equal(new ScheduleBackupsRequest(), Assert.Single(_cluster.Requests.OfType<ScheduleBackupsRequest>()));
        Assert.Equal(2, (await _cluster.OrcAsync(["cluster", "backup", "schedule", "/mnt", "--off"])).ExitCode);
        string[] keyWithoutSecret = ["cluster", "backup", "schedule", "s3://b", "--access-key", "k"];
        Assert.Equal(2, (await _cluster.OrcAsync(keyWithoutSecret)).ExitCode);
    }
}
