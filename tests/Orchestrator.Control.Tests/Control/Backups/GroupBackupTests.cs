using Grpc.Core;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class GroupBackupTests : IDisposable
{
    private readonly SavedPair _pair = new SavedPair();

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task All_commands_surround_one_copy_and_the_oldest_backups_go_last()
    {
        _pair.Plant(1);
        _pair.Plant(2);

        await _pair.SaveAsync(3);

        Assert.Equal(["--before data", "--before log", "copy", "read data", "read log"], _pair.Steps[..5]);
        Assert.Equal(["--after data", "--after log"], _pair.Steps[5..].Order());
        Assert.Equal(NamesOf(2, 3), _pair.Place.Files);
    }

    [Theory]
    [InlineData("--before data")]
    [InlineData("--before log")]
    [InlineData("copy")]
    [InlineData("read data")]
    [InlineData("sum data")]
    [InlineData("read log")]
    [InlineData("sum log")]
    public async Task A_failed_step_leaves_the_place_as_it_was_and_ends_what_a_command_has_begun(string step)
    {
        _pair.Plant(1);
        _pair.Data.Record.Plan.Keep = 1;
        _pair.FailingStep = step;

        await Assert.ThrowsAsync<RpcException>(() => _pair.StoreAsync(2));

        Assert.Equal(NamesOf(1), _pair.Place.Files);
        Assert.Equal(VolumesWith("--before "), VolumesWith("--after "));
    }

    [Fact]
    public async Task A_failed_last_command_keeps_the_new_backups_and_deletes_no_old_one()
    {
        _pair.Plant(1);
        _pair.Data.Record.Plan.Keep = 1;
        _pair.FailingStep = "--after log";

        var refusal = await Assert.ThrowsAsync<RpcException>(() => _pair.StoreAsync(2));

        Assert.Equal("--after log fails", refusal.Status.Detail);
        Assert.Equal(NamesOf(1, 2), _pair.Place.Files);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Each_failed_call_of_the_place_is_named_and_leaves_a_whole_pair(int call)
    {
        for (; await FailsAsync(call); call += 2)
            Assert.InRange(call, 1, 20);

        Assert.InRange(call, 8, 20);
    }

    [Fact]
    public async Task Backups_by_hand_leave_the_last_one_of_earlier_days()
    {
        foreach (var day in new[] { 1, 2, 2.5, 3, 3.25 })
            _pair.Plant(day);

        await _pair.SaveAsync(3.5);

        Assert.Equal(NamesOf(2.5, 3.25, 3.5), _pair.Place.Files);
    }

    // The days 3, 10 and 17 are Sundays.
    [Fact]
    public async Task Both_volumes_keep_the_weeks_that_one_asks_for_and_a_moment_that_both_have()
    {
        foreach (var day in new[] { 3, 8, 9, 10, 16, 17, 18, 19 })
            _pair.Plant(day);
        File.Delete(_pair.Place.PathOf(_pair.NameOf("log", 10)));
        _pair.Data.Record.Plan.KeepWeekly = 3;

        await _pair.SaveAsync(20);

        Assert.Equal(NamesOf(9, 10, 17, 19, 20).Except([_pair.NameOf("log", 10)]), _pair.Place.Files);
    }

    private static async Task<bool> FailsAsync(int call)
    {
        using var pair = new SavedPair();
        pair.Plant(1);
        foreach (var schedule in pair.Cluster.VolumeSchedules)
            schedule.Record.Plan.Keep = 1;
        pair.Place.FailingCall = call;

        var failure = await Record.ExceptionAsync(() => pair.StoreAsync(2));

        var day = failure is null ? 2 : 1;
        Assert.Contains(pair.NameOf("data", day), pair.Place.Files);
        Assert.Contains(pair.NameOf("log", day), pair.Place.Files);
        Assert.True(failure is null || pair.Place.Files.Length == 2);
        var told = string.Concat(pair.Parts.Select(part => part.Problem).Append(failure?.Message));
        Assert.Equal(pair.Place.HasFailed, told.Contains($"{pair.Place.Path}: the place fails"));
        return pair.Place.HasFailed;
    }

    private IEnumerable<string> NamesOf(params double[] days) =>
        from volume in _pair.Cluster.VolumeSchedules from day in days select _pair.NameOf(volume.Volume, day);

    private IEnumerable<string> VolumesWith(string flag) => _pair.Steps
        .Where(step => step.StartsWith(flag, StringComparison.Ordinal)).Select(step => step[flag.Length..]).Order();
}
