using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Stores the blobs of the cluster's registry beside a backup of the cluster. Each blob is stored once, and
/// stays while a kept backup needs it.</summary>
/// <param name="state">The state that the backup has.</param>
/// <param name="read">Reads a blob from a node.</param>
internal sealed class ContentBackup(
    ClusterState state, IBackupPlace place, string password,
    Func<Node, RegistryContent, CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> read)
{
    private readonly ContentNames _names = new ContentNames(state.Cluster!, password);

    private HashSet<string> Needed =>
        [.. RegistryData.All(state).SelectMany(RegistryData.BlobsOf).Select(blob => _names.Of(blob.Digest))];

    /// <returns>The data that no node could send, or null if all is stored.</returns>
    public async Task<string?> StoreAsync(CancellationToken cancellation)
    {
        var files = await place.ListAsync(_names.OwnStart, cancellation);
        foreach (var mark in ContentNames.WrongMarks(files, Needed))
            await place.DeleteAsync(mark, cancellation);
        var (stored, problems) = (files.ToHashSet(), new List<string>());
        // An image that the cluster has lost for good would be a problem of each backup.
        foreach (var manifest in RegistryData.All(state).Where(each => each.NodeIds.Count > 0))
            if (await TryStoreAsync(manifest, stored, cancellation) is { } reason)
                problems.Add($"it lacks {RegistryData.Describe(state, manifest)}: {reason}");
        return problems.Count > 1 ? $"{problems[0]}; it lacks {problems.Count - 1} more" : problems.FirstOrDefault();
    }

    /// <summary>Must be called after the backup is stored, and after the oldest ones are deleted.</summary>
    /// <param name="isSaved">False if the backup is without the registry.</param>
    public async Task PruneAsync(bool isSaved, DateTimeOffset now, CancellationToken cancellation)
    {
        if (await place.ListAsync(_names.OwnStart, cancellation) is not [_, ..] files)
            return;
        var needed = isSaved ? Needed : [];
        foreach (var mark in ContentNames.NewMarks(files, needed, now))
            await place.PutAsync(mark, AsyncEnumerable.Empty<ReadOnlyMemory<byte>>(), () => 0, cancellation);
        var backups = BackupNames.OfCluster.All(await place.ListAsync(BackupNames.OfCluster.Start, cancellation), now);
        var own = backups.Where(name => BackupNames.OfCluster.IsOf(name, BackupNames.IdOf(state.Cluster!)));
        foreach (var file in ContentNames.Outdated(files, needed, own.Select(BackupNames.TimeOf).Append(now).Min()))
        {
            cancellation.ThrowIfCancellationRequested();
            await place.DeleteAsync(file, cancellation);
        }
    }

    private async Task<string?> TryStoreAsync(
        RegistryManifest manifest, HashSet<string> stored, CancellationToken cancellation)
    {
        foreach (var blob in RegistryData.BlobsOf(manifest).Where(each => !stored.Contains(_names.Of(each.Digest))))
        {
            if (await TryStoreAsync(blob, RegistryData.HoldersOf(state, manifest), cancellation) is { } reason)
                return reason;
            stored.Add(_names.Of(blob.Digest));
        }
        return null;
    }

    private async Task<string?> TryStoreAsync(
        RegistryContent blob, IEnumerable<Node> holders, CancellationToken cancellation)
    {
        var (reason, head) = ("no ready node has it", new BackupHead { ClusterId = state.Cluster!.Id });
        foreach (var node in holders)
            try
            {
                var content = VolumeBackupFile.WriteAsync(
                    head, password, state.FormatLevel, read(node, blob, cancellation), cancellation);
                await place.PutAsync(_names.Of(blob.Digest), content, () => blob.Size, cancellation);
                return null;
            }
            catch (RpcException e)
            {
                reason = e.Status.Detail;
            }
        return reason;
    }
}
