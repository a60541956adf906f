using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Opens the directory or bucket of a schedule, and limits the number of backups there.</summary>
internal static class BackupPlaces
{
    private static readonly string[] WordsForFull =
        ["no space left", "quota exceeded", "QuotaExceeded", "StorageFull", "cap exceeded", "answered 507"];

    public static IBackupPlace Open(BackupPlan plan, BackupSecrets secrets) =>
        plan.Place.StartsWith(S3Place.Scheme, StringComparison.Ordinal)
            ? new S3Place(plan.Place, secrets.ServerOf(plan))
            : new DirectoryPlace(plan.Place);

    /// <summary>
    /// Returns whether an error comes from the directory or bucket of the backups, or from its settings.
    /// </summary>
    public static bool IsFailure(Exception e) => e is IOException or UnauthorizedAccessException or InvalidDataException
        or HttpRequestException;

    /// <summary>Returns whether a failure comes from a lack of room. restic and S3 servers tell that only in words.
    /// </summary>
    public static bool IsFull(string failure) =>
        Array.Exists(WordsForFull, words => failure.Contains(words, StringComparison.OrdinalIgnoreCase));

    public static Task<long> PutAsync(
        this IBackupPlace place, string name, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        place.PutAsync(name, new[] { content }.ToAsyncEnumerable(), () => 0, cancellation);

    /// <summary>Deletes the oldest backups after a new one was stored.</summary>
    public static async Task PruneAsync(
        this IBackupPlace place, BackupNames names, string id, BackupPlan plan, DateTimeOffset madeAt,
        CancellationToken cancellation)
    {
        var stored = await place.ListAsync(names.Start, cancellation);
        var kept = new CalendarRetention(plan.KeepWeekly, plan.KeepMonthly).Choose([names.TimesOf(stored, id, madeAt)]);
        var old = names.Outdated(stored, id, plan.Keep, madeAt).Where(name => !kept.Contains(BackupNames.TimeOf(name)));
        await place.DeleteAllAsync(old, cancellation);
    }

    public static async Task DeleteAllAsync(
        this IBackupPlace place, IEnumerable<string> names, CancellationToken cancellation)
    {
        foreach (var old in names)
        {
            // If a file system or S3 server answers only after the time limit, another server may have made newer
            // backups. Then this list of old ones is outdated.
            cancellation.ThrowIfCancellationRequested();
            await place.DeleteAsync(old, cancellation);
        }
    }
}
