namespace Orchestrator.Control.Backups;

/// <summary>
/// Reads the backup that <c>orcd server --restore</c> names, from which the server creates its cluster again.
/// </summary>
internal static class RestoredBackup
{
    private const string Ending = ".backup";

    /// <exception cref="ServerStartException">The backup cannot be used.</exception>
    public static async Task<Backup> ReadAsync(RestoreOptions restore, CancellationToken cancellation)
    {
        try
        {
            await using var content = await OpenAsync(restore, cancellation);
            return BackupFile.Read(content, restore.Password);
        }
        catch (Exception e) when (e is NotSupportedException || BackupPlaces.IsFailure(e))
        {
            throw new ServerStartException($"--restore {restore.File}: {e.Message}");
        }
    }

    // If the user names a directory or a prefix in a bucket, opens the newest backup in it.
    private static async Task<Stream> OpenAsync(RestoreOptions restore, CancellationToken cancellation)
    {
        if (File.Exists(restore.File))
            return File.OpenRead(restore.File);
        var isS3 = restore.File.StartsWith(S3Place.Scheme, StringComparison.Ordinal);
        if (!isS3 && !Directory.Exists(restore.File))
            throw new FileNotFoundException("there is no such file or directory");
        var (path, name) = isS3 && restore.File.EndsWith(Ending, StringComparison.Ordinal)
            ? (restore.File[..restore.File.LastIndexOf('/')], restore.File[(restore.File.LastIndexOf('/') + 1)..])
            : (restore.File, null);
        using IBackupPlace place = isS3 ? new S3Place(path, restore.Server) : new DirectoryPlace(path);
        var names = BackupNames.OfCluster;
        name ??= names.Newest(await place.ListAsync(names.Start, cancellation), path, DateTimeOffset.UtcNow);
        await using var content = await place.ReadAsync(name, cancellation);
        var whole = new MemoryStream();
        await content.CopyToAsync(whole, cancellation);
        whole.Position = 0;
        return whole;
    }
}
