using System.Runtime.CompilerServices;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>This record names a stored backup of a volume, and reads it from the place of its schedule.</summary>
internal sealed record StoredPart(ScheduleFiles Files, string Name)
{
    public VolumeSchedule Schedule => Files.Schedule;

    public Task<OpenedBackup> OpenAsync(CancellationToken cancellation) => Files.OpenAsync(Name, cancellation);

    /// <summary>Opens the backup only when it is read, so that no connection waits while other ones are read.</summary>
    public async IAsyncEnumerable<VolumeData> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var backup = await OpenAsync(cancellation);
        await foreach (var data in backup.ReadAsync(cancellation))
            yield return data;
    }
}
