using Orchestrator.Control.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class StoredCheckTests : IDisposable
{
    private readonly SavedPair _pair = new SavedPair();

    public void Dispose() => _pair.Dispose();

    [Fact]
    public async Task Damage_is_reported_until_its_file_is_gone()
    {
        _pair.Cluster.VolumeSchedules.RemoveAt(1);
        await _pair.SaveAsync(1);
        Assert.Equal((_pair.NameOf("data", 1), ""), await SaveAndCheckAsync(2));
        _pair.Data.Record.Plan.Keep = 3;
        var damaged = _pair.NameOf("data", 2);
        _pair.Place.Damage(damaged);

        Assert.StartsWith($"{damaged}: ", (await SaveAndCheckAsync(3)).Error);
        Assert.StartsWith($"{damaged}: ", (await SaveAndCheckAsync(4)).Error);
        Assert.Equal((_pair.NameOf("data", 4), ""), await SaveAndCheckAsync(5));
    }

    private async Task<(string Name, string Error)> SaveAndCheckAsync(int day)
    {
        var before = _pair.Data.Clone();
        await _pair.SaveAsync(day);
        using var files = new ScheduleFiles(_pair.Cluster, before, _pair.Key);
        using var limit = new Orchestrator.Execution.TimeLimit(TimeSpan.FromMinutes(1), ServerGroup.Deadline);
        var check = new StoredCheck(before.Record, SavedPair.Day(day));
        var report = await check.OfVolumeAsync(files, _pair.NameOf("data", day), limit);
        _pair.Data.Record.Checked = report;
        return (report.Name, report.Error);
    }
}
