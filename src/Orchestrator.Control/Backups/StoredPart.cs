using System.Runtime.CompilerServices;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>This record names a stored backup of a volume, and reads it from the place of its schedule.</summary>
internal sealed record StoredPart(ScheduleFiles Files, string Name)
{
    public VolumeSchedule Schedule => Files.Schedule;

    public long AtMs => BackupNames.TimeOf(Name).ToUnixTimeMilliseconds();

    public bool IsInEarlierPlace { get; init; }

    /// <summary>If it is set, an incremental backup is read without its damaged files, and this gets their names.
    /// </summary>
    public Action<string>? ReportLoss { get; init; }

    /// <summary>The room that the files need, or 0 if that is unknown. Only the newest backup has a record.</summary>
    public long NeededBytes => Schedule.Record?.Done is { } done && done.Name == Name ? done.NeededBytes : 0;

    public Task<OpenedBackup> OpenAsync(CancellationToken cancellation) => Files.OpenAsync(Name, cancellation);

    public async Task<IOpenedTar> OpenTarAsync(CancellationToken cancellation) =>
        ReportLoss is not null && BackupNames.IsIncremental(Name)
            ? await ChosenTar.OpenAsync(
                this, new TarChoice([]) { KeepsPaths = true, SkipsDamaged = true }, cancellation)
            : await OpenAsync(cancellation);

    /// <summary>Opens the backup only when it is read, so that no connection waits while other ones are read.</summary>
    public async IAsyncEnumerable<VolumeData> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var backup = await OpenTarAsync(cancellation);
        await foreach (var data in backup.ReadAsync(cancellation))
            yield return data;
    }

    public RestoredTar ToTar(RestorePlace place, CancellationToken cancellation) =>
        new RestoredTar(place, ReadAsync(cancellation), NeededBytes) { Again = ReadAsync(cancellation) };
}
