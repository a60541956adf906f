using System.Text;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>A backup whose tar is in a repository of restic. The file with the name of the backup has the id of the
/// snapshot, and the names of the backups of that moment. It is written last, so an incomplete snapshot is never
/// listed or restored.</summary>
internal sealed class IncrementalBackup(IBackupPlace place, BackupPlan plan, BackupSecrets secrets, string name)
{
    public const string DamageAdvice =
        "if data is damaged, `orc volume backup restore` with --skip-damaged brings back the other files";

    private const string TarName = SnapshotWriter.TarName;

    // Both together are shorter than the limit of a restore, so no restic opens a tar that nobody reads.
    private static readonly TimeSpan s_lockPatience = TimeSpan.FromSeconds(30), s_patience = TimeSpan.FromSeconds(80);

    /// <summary>True if the cluster knows of a failed read that has left no mark in the place.</summary>
    public bool IsDoubtful { private get; init; }

    /// <inheritdoc cref="ResticCommands.IsOnlyServer"/>
    public bool IsOnlyServer { private get; init; }

    /// <summary>True if a read must leave neither a lock nor a mark in the place.</summary>
    public bool IsReadOnly { private get; init; }

    /// <summary>Records a failed read in the cluster. A failing disk is often read-only, and takes no mark.</summary>
    public Func<Task> RecordDoubt { private get; init; } = () => Task.CompletedTask;

    private ScheduleRepositories Repositories =>
        new ScheduleRepositories(place, plan, secrets, name) { IsOnlyServer = IsOnlyServer };

    /// <summary>Returns a problem of this backup or of its repositories, or null. It needs no restic.</summary>
    /// <param name="stored">The names of the backups in the place.</param>
    public async Task<string?> FindProblemAsync(IEnumerable<string> stored, CancellationToken cancellation)
    {
        var newest = await Repositories.FindNewestAsync(cancellation);
        if (!await newest.ExistsAsync(cancellation))
            return DescribeVanished(newest);
        if (await FindGoneAsync([name], cancellation) is [_])
            return $"{DescribeGone()}; `orc volume backup now` makes a new one";
        if (HasDoubt(newest, stored))
            return $"a backup in {newest.Repository} could not be read, and others may share its data; "
                + "`orc volume backup now` checks all of it";
        return await Repositories.ListDamagedAsync(cancellation) is not [.., var damaged] ? null
            : $"the repository {damaged.Repository} is damaged, so a restore of its backups may need --skip-damaged; "
                + $"new backups go to {newest.Repository}, and the old one is deleted when its backups have expired";
    }

    /// <summary>Returns those backups of this schedule whose snapshots somebody has deleted.</summary>
    public async Task<List<string>> FindGoneAsync(IEnumerable<string> names, CancellationToken cancellation)
    {
        var (snapshots, gone) = (await Repositories.ListSnapshotsAsync(cancellation), new List<string>());
        foreach (var other in names.Where(Repositories.Includes))
            if (await Repositories.TryReadSnapshotAsync(other, cancellation) is not { } id
                || !snapshots.ContainsKey(id))
                gone.Add(other);
        return gone;
    }

    /// <summary>Fails if the password does not open the repository. Returns false if there is none.</summary>
    public async Task<bool> CheckPasswordAsync(CancellationToken cancellation)
    {
        var restic = await Repositories.FindNewestAsync(cancellation);
        if (!await restic.ExistsAsync(cancellation))
            return false;
        await restic.RunAsync(["cat", "config", "--no-lock"], cancellation);
        return true;
    }

    /// <summary>Creates the repository, or checks that it can take a backup. A damaged one gets a successor.</summary>
    /// <param name="stored">The names of the backups in the place.</param>
    /// <param name="cancellation">Ends the work.</param>
    /// <returns>The writer of the snapshot, or null if restic itself must store the whole tar.</returns>
    public async Task<SnapshotWriter?> PrepareAsync(IEnumerable<string> stored, CancellationToken cancellation)
    {
        var restic = await Repositories.FindNewestAsync(cancellation);
        await restic.RefuseOutdatedAsync(cancellation);
        await TryWritingAsync(restic, cancellation);
        if (await restic.ExistsAsync(cancellation))
            await restic.RemoveStaleLocksAsync(cancellation);
        else if (stored.Any(Repositories.Includes))
            throw new IOException(
                $"{DescribeVanished(restic)}; put it back, or delete its files *.restic to begin anew");
        else
            await restic.CreateAsync(cancellation);
        try
        {
            return await TryOpenWriterAsync(restic, stored, cancellation);
        }
        catch (DamagedRepositoryException e)
        {
            var next = await Repositories.BeginNextAsync(e.Message, cancellation);
            return await TryOpenWriterAsync(next, [], cancellation);
        }
    }

    /// <summary>Stores a tar that may lack known files.</summary>
    /// <returns>The size of the new data.</returns>
    public async Task<long> PutAsync(
        SnapshotWriter writer, IAsyncEnumerable<VolumeData> tar, CancellationToken cancellation,
        params IEnumerable<string> together)
    {
        var id = await writer.WriteAsync(tar, name, TimeProvider.System, cancellation);
        return writer.AddedBytes + await PutFileAsync(id.ToString(), together, cancellation);
    }

    /// <summary>Lets restic store a whole tar.</summary>
    /// <returns>The size of the new data.</returns>
    public async Task<long> PutAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> tar, CancellationToken cancellation, params IEnumerable<string> together)
    {
        var newest = await Repositories.FindNewestAsync(cancellation);
        string[] backup = ["backup", "--json", "--stdin", "--stdin-filename", TarName, "--tag", name];
        using var restic = new ResticProcess(newest.Settings, backup, cancellation);
        var (start, bytes) = ResticAnswers.OfBackup(await restic.FinishAsync(tar));
        if (await newest.ListSnapshotsAsync(start, cancellation) is not [var id])
            throw new IOException($"the new snapshot {start} is not in {newest.Repository}");
        return bytes + await PutFileAsync(id, together, cancellation);
    }

    /// <inheritdoc cref="OpenedBackup.Together"/>
    public async Task<IReadOnlyList<string>> ReadTogetherAsync(CancellationToken cancellation) =>
        (await Repositories.ReadLinesAsync(name, cancellation))[1..];

    /// <summary>Opens the tar.</summary>
    public async Task<Stream> ReadAsync(CancellationToken cancellation)
    {
        var (restic, snapshot) = await FindSnapshotAsync(cancellation);
        Task<Exception> BrokeOffAsync(Exception failure) => NoteFailedReadAsync(restic, failure, cancellation);
        var fast = place is S3Place ? new BucketRead(restic) { IsReadOnly = IsReadOnly } : null;
        if (fast is not null && await fast.TryOpenAsync(snapshot, BrokeOffAsync, cancellation) is { } tar)
            return tar;
        string[] dump = ["dump", $"{snapshot}", $"/{TarName}"];
        try
        {
            if (!IsReadOnly)
                return await ResticDump.OpenAsync(restic.Settings, dump, s_lockPatience, BrokeOffAsync, cancellation);
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            // A full place or the lock of a dead server must not prevent a restore. Without a lock, a deletion at the
            // same time can make the restore fail, but cannot change its data.
        }
        try
        {
            return await ResticDump.OpenAsync(
                restic.Settings, [.. dump, "--no-lock"], s_patience, BrokeOffAsync, cancellation);
        }
        catch (IOException e)
        {
            throw await BrokeOffAsync(e);
        }
    }

    /// <summary>Opens the tar for a reader that skips parts of it.</summary>
    public async Task<PiecedTar> OpenPiecesAsync(CancellationToken cancellation)
    {
        var (restic, snapshot) = await FindSnapshotAsync(cancellation);
        return await PiecedTar.OpenAsync(
            restic, snapshot, locks: !IsReadOnly, () => MarkDoubtAsync(restic, cancellation), cancellation);
    }

    /// <summary>Reads a random part of the stored data. After a failure, the next backup reads all of it.</summary>
    public async Task CheckPartAsync(int percent, CancellationToken cancellation)
    {
        var restic = await Repositories.FindNewestAsync(cancellation);
        try
        {
            await restic.RunAsync(["check", "--no-lock", $"--read-data-subset={percent}%"], cancellation);
        }
        catch (IOException e) when (!ResticProcess.LacksMemory(e))
        {
            await MarkDoubtAsync(restic, cancellation);
            throw;
        }
    }

    /// <summary>Deletes snapshots that are not newer than this backup.</summary>
    /// <param name="choose">Gets the names of the snapshots, and returns those that may go.</param>
    /// <param name="kept">The names of the backups that stay.</param>
    /// <param name="isUrgent">True if the room must be free at once.</param>
    /// <param name="cancellation">Ends the work.</param>
    public async Task ForgetAsync(
        Func<IEnumerable<string>, IEnumerable<string>> choose, IEnumerable<string> kept, bool isUrgent,
        CancellationToken cancellation)
    {
        await Repositories.DeleteExpiredAsync(kept, cancellation);
        var restic = await Repositories.FindNewestAsync(cancellation);
        // A newer snapshot may come from the next leader, which is about to write its file.
        await new ResticRetention(place, restic, BackupNames.TimeOf(name)) { IsUrgent = isUrgent }
            .ForgetAsync(snapshots => choose(snapshots).Where(IsNotNewer), cancellation);
    }

    /// <summary>Frees the room that failed and forgotten backups take. It deletes no snapshot.</summary>
    public async Task DeleteUnusedAsync(CancellationToken cancellation) =>
        await (await Repositories.FindNewestAsync(cancellation)).MakeRoomAsync(cancellation);

    private static string DescribeVanished(ResticCommands restic) => $"the repository {restic.Repository} has vanished";

    private string DescribeGone() => $"the backup {name} is gone, because no repository has its snapshot any more";

    private bool HasDoubt(ResticCommands restic, IEnumerable<string> stored) =>
        IsDoubtful || stored.Contains(restic.DoubtMark);

    private bool IsNotNewer(string other) => Repositories.Includes(other) && string.CompareOrdinal(other, name) <= 0;

    private Task<long> PutFileAsync(string snapshot, IEnumerable<string> together, CancellationToken cancellation) =>
        place.PutAsync(
            name, Encoding.ASCII.GetBytes($"{string.Join('\n', together.Prepend(snapshot))}\n"), cancellation);

    private async Task<(ResticCommands, BlobId)> FindSnapshotAsync(CancellationToken cancellation)
    {
        var id = (await Repositories.ReadLinesAsync(name, cancellation))[0];
        var restic = (await Repositories.ListSnapshotsAsync(cancellation)).GetValueOrDefault(id)
            ?? throw new IOException($"{DescribeGone()}; `orc volume backup ls VOLUME` shows the others");
        await restic.RefuseOutdatedAsync(cancellation);
        return (restic, BlobId.TryParse(id)!.Value);
    }

    private async Task<SnapshotWriter?> TryOpenWriterAsync(
        ResticCommands restic, IEnumerable<string> stored, CancellationToken cancellation)
    {
        var repository = await restic.TryOpenAsync(locks: true, cancellation);
        var previous = await FindPreviousAsync(restic, stored, cancellation);
        var writer = repository is null ? null
            : await new SnapshotBase(restic, repository) { Previous = previous }.TryOpenWriterAsync(cancellation);
        try
        {
            // A backup trusts the index, so it would succeed although the data that it reuses is deleted or damaged.
            if (HasDoubt(restic, stored))
                await restic.RunAsync(["check", "--no-lock", "--read-data"], cancellation);
            else if (writer is null)
                await restic.RunAsync(["check", "--no-lock"], cancellation);
            if (stored.Contains(restic.DoubtMark))
                await place.DeleteAsync(restic.DoubtMark, cancellation);
            return writer;
        }
        catch when (writer is not null)
        {
            await writer.DisposeAsync();
            throw;
        }
    }

    private async Task<(BlobId, long)?> FindPreviousAsync(
        ResticCommands restic, IEnumerable<string> stored, CancellationToken cancellation)
    {
        if (stored.Where(IsNotNewer).Max(StringComparer.Ordinal) is not { } previous
            || await Repositories.TryReadSnapshotAsync(previous, cancellation) is not { } id
            || await restic.ListSnapshotsAsync(id, cancellation) is [])
            return null;
        var elapsed = BackupNames.TimeOf(name) - BackupNames.TimeOf(previous);
        return (BlobId.TryParse(id)!.Value, (long)elapsed.TotalMilliseconds);
    }

    private async Task<Exception> NoteFailedReadAsync(
        ResticCommands restic, Exception failure, CancellationToken cancellation)
    {
        if (ResticProcess.LacksMemory(failure))
            return failure;
        await MarkDoubtAsync(restic, cancellation);
        return new IOException($"{failure.Message}; {DamageAdvice}", failure);
    }

    private async Task MarkDoubtAsync(ResticCommands restic, CancellationToken cancellation)
    {
        if (IsReadOnly)
            return;
        // A full place may still take an empty file. The failed read is more important than a failure here.
        Task marking = place.PutAsync(
            restic.DoubtMark, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), () => 0, cancellation);
        await marking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!marking.IsCompletedSuccessfully)
            await RecordDoubt().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // restic would repeat its first write for minutes before it names a place that is full or read-only.
    private async Task TryWritingAsync(ResticCommands restic, CancellationToken cancellation)
    {
        var probe = $"{Path.GetFileName(restic.Repository)}.probe";
        await place.PutAsync(probe, new byte[1], cancellation);
        await place.DeleteAsync(probe, cancellation);
    }
}
