using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Backups;
using Orchestrator.Control.Backups;
using Orchestrator.Model;

namespace Orchestrator.Tests.Control.Backups;

/// <summary>The schedules of two volumes that are saved together in a directory. Steps can be made to fail.</summary>
internal sealed class SavedPair : IDisposable
{
    private static readonly BackupSecrets Secrets = new BackupSecrets("correct horse", "", "");

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-place-");

    public SavedPair()
    {
        Place = new FailingPlace(_directory.FullName);
        Cluster.VolumeSchedules.Add([ScheduleOf("data"), ScheduleOf("log")]);
    }

    public DataKey Key { get; } = new DataKey(new byte[32]);

    public Cluster Cluster { get; } = new Cluster { Id = "0123456789ab", FormatLevel = FormatLevel.Newest };

    public VolumeSchedule Data => Cluster.VolumeSchedules[0];

    public FailingPlace Place { get; }

    public string FailingStep { get; set; } = "";

    public List<string> Steps { get; } = [];

    public List<VolumeBackup> Parts { get; private set; } = [];

    public static DateTimeOffset Day(double number) => DateTimeOffset.UnixEpoch.AddDays(number);

    public string NameOf(string volume, double day) =>
        BackupNames.OfVolume(ScheduleOf(volume), Cluster).Of(BackupNames.IdOf(Cluster), Day(day));

    /// <summary>Makes a backup, and records it as a leader does.</summary>
    public async Task SaveAsync(double day)
    {
        await StoreAsync(day);
        Record(day);
    }

    /// <summary>Records a backup whose files nobody reads. They are empty, because each key takes long to derive.
    /// </summary>
    public void Plant(double day)
    {
        foreach (var schedule in Cluster.VolumeSchedules)
            File.WriteAllText(Place.PathOf(NameOf(schedule.Volume, day)), "");
        Record(day);
    }

    public Task StoreAsync(double day)
    {
        Steps.Clear();
        Parts =
        [
            .. Cluster.VolumeSchedules.Select(schedule => new VolumeBackup(Cluster, schedule, Secrets, Day(day))
            {
                Peers = [.. Cluster.VolumeSchedules.Where(other => other != schedule)],
                OpenPlace = (_, _) => Place, RunCommand = (flag, _, _) => RunAsync($"{flag} {schedule.Volume}"),
            }),
        ];
        return new GroupBackup(Parts, (_, _) => CopyAsync()).MakeAsync(ServerGroup.Deadline, ServerGroup.Deadline);
    }

    public BackupSearch Search() => new BackupSearch(Cluster, Key, Day(100));

    public void Dispose()
    {
        Place.Dispose();
        _directory.Delete(recursive: true);
    }

    private void Record(double day)
    {
        foreach (var schedule in Cluster.VolumeSchedules)
            schedule.Record.Done = new ClusterBackupReport
            {
                Name = NameOf(schedule.Volume, day), AtMs = Day(day).ToUnixTimeMilliseconds(),
            };
    }

    private VolumeSchedule ScheduleOf(string volume) => new VolumeSchedule
    {
        Volume = volume, TimeoutMs = 60_000, Secrets = Secrets.Seal(Key, volume),
        Record = new BackupRecord { Plan = new BackupPlan { Place = Place.Path, Schedule = "@daily", Keep = 2 } },
    };

    private Task RunAsync(string step)
    {
        lock (Steps)
            Steps.Add(step);
        return step == FailingStep
            ? throw Orchestrator.Control.Calls.Refusals.Precondition($"{step} fails") : Task.CompletedTask;
    }

    private async IAsyncEnumerable<IAsyncEnumerable<VolumeData>> CopyAsync()
    {
        await RunAsync("copy");
        foreach (var schedule in Cluster.VolumeSchedules)
            yield return ReadAsync(schedule.Volume);
    }

    private async IAsyncEnumerable<VolumeData> ReadAsync(string volume)
    {
        var tar = new byte[1024];
        yield return new VolumeData { Tar = ByteString.CopyFrom(tar) };
        await RunAsync($"read {volume}");
        var sum = FailingStep == $"sum {volume}" ? "other" : Convert.ToHexStringLower(SHA256.HashData(tar));
        yield return new VolumeData { Sum = new VolumeSum { Sha256 = sum } };
    }
}
