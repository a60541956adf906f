using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Agent.ProjectFiles;

/// <summary>Provides the files of projects for this node's replicas. Read-only files are on a tmpfs, where the replicas
/// of a version share them.</summary>
/// <param name="memory">The directory at which the tmpfs is mounted on first use.</param>
/// <param name="paths">Manages the writable files.</param>
/// <param name="directories">Manages the files in writable directories.</param>
/// <param name="readBlob">Reads a blob of this or another node.</param>
internal sealed class FileDeliveries(
    string memory, DeliveredPaths paths, SentDirectories directories, Func<Descriptor, Task<byte[]>> readBlob)
    : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Lock _lock = new();
    private readonly Dictionary<string, List<SentFiles>> _users = new(StringComparer.Ordinal);

    public DeliveredPaths Paths => paths;

    public SentDirectories Directories => directories;

    public PathSurvey Survey => new(paths, directories, readBlob);

    /// <summary>Returns whether the path is that of a copy in memory, which replicas share.</summary>
    public bool IsCopy(string path) => DataPaths.IsWithin(path, memory);

    /// <summary>Provides the files of a replica until <see cref="Release"/> is called.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="contents">The answers of the servers by version.</param>
    /// <param name="cancellation">Ends the wait for other replicas.</param>
    /// <returns>The replica, with the paths of the copies as the sources of its read-only mounts.</returns>
    /// <exception cref="ContainerException">The files cannot be fetched.</exception>
    public async Task<Assignment> DeliverAsync(
        Assignment replica, IReadOnlyDictionary<string, SecretContent> contents, CancellationToken cancellation)
    {
        if (!SentMounts.Of(replica.Spec).Any())
            return replica;
        var delivered = replica.Clone();
        Hold(replica);
        await _turn.WaitAsync(cancellation);
        try
        {
            foreach (var mount in delivered.Spec.Container.Mounts.Where(m => m.Files is not null))
            {
                var archive = ArchiveOf(mount.Files, contents, cancellation);
                mount.Source = await Task.Run(() => DeliverAsync(replica, archive), cancellation) ?? mount.Source;
            }
            return delivered;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Brings the writable directories of a replica to its version, unless an edit is in conflict.</summary>
    /// <param name="replica">The replica.</param>
    /// <param name="contents">The answers of the servers by version.</param>
    /// <param name="check">Makes sure that the directories are the right ones, and completes their moves.</param>
    /// <param name="cancellation">Ends the wait for other nodes.</param>
    /// <exception cref="ContainerException">The files cannot be fetched or written.</exception>
    public async Task UpdateDirectoriesAsync(
        Assignment replica, IReadOnlyDictionary<string, SecretContent> contents, Action check,
        CancellationToken cancellation)
    {
        var mounts = replica.Spec.Container.Mounts.Where(mount => mount.Files?.Delivery == Delivery.WritableDirectory);
        foreach (var ofPath in mounts.GroupBy(mount => mount.Files, mount => DataPaths.Normalize(mount.Source)))
            await Task.Run(() =>
            {
                check();
                return UpdateAsync(ArchiveOf(ofPath.Key, contents, cancellation), [.. ofPath]);
            }, cancellation);
    }

    /// <summary>Removes the files that no other replica uses, unless they may hold data.</summary>
    public void Release(string replicaId)
    {
        lock (_lock)
        {
            if (!_users.Remove(replicaId, out var released))
                return;
            var used = _users.Values.SelectMany(files => files).ToList();
            foreach (var files in released.Where(f => !used.Exists(other => other.Version == f.Version)))
                FileTree.DeleteLeftover(Path.Combine(memory, files.Version));
            foreach (var files in released.Where(f => !used.Exists(other => other.Path == f.Path)))
                if (files.Delivery == Delivery.WritableFile)
                    paths.RemoveUnchanged(files.Path);
        }
    }

    /// <summary>Takes over the files of an earlier agent, and removes the copies that no replica uses.</summary>
    public void Recover(IEnumerable<Assignment> replicas)
    {
        foreach (var replica in replicas)
            Hold(replica);
        var used = _users.Values.SelectMany(files => files).Select(files => files.Version).ToHashSet();
        foreach (var copy in Directory.Exists(memory) ? Directory.GetDirectories(memory) : [])
            if (!used.Contains(Path.GetFileName(copy)))
                FileTree.DeleteLeftover(copy);
    }

    public void Dispose() => _turn.Dispose();

    private void Hold(Assignment replica)
    {
        lock (_lock)
            _users[replica.ReplicaId] = [.. SentMounts.Of(replica.Spec)];
    }

    private FileArchive ArchiveOf(
        SentFiles files, IReadOnlyDictionary<string, SecretContent> contents, CancellationToken cancellation) =>
        new(files, StoredFiles.Parser.ParseFrom(contents[files.Version].Content),
            blob => readBlob(blob).WaitAsync(cancellation));

    private async Task UpdateAsync(FileArchive archive, List<string> sources)
    {
        var (path, version) = (archive.Sent.Path, archive.Sent.Version);
        try
        {
            if (sources.TrueForAll(source => DataPaths.IsWithin(source, path))
                && directories.IsDue(path, sources, version))
                directories.Update(path, sources, version, await archive.ReadAsync());
        }
        catch (IOException e)
        {
            throw new ContainerException($"the edits in {path} cannot be written: {e.Message}", e);
        }
    }

    /// <returns>The path of a copy, or null if the mount keeps its source.</returns>
    private async Task<string?> DeliverAsync(Assignment replica, FileArchive archive)
    {
        var (path, version) = (archive.Sent.Path, archive.Sent.Version);
        if (archive.Sent.Delivery == Delivery.WritableDirectory)
        {
            var hasHadData = replica.FoundVolumes.Keys.Concat(replica.SharedPaths)
                .Any(known => DataPaths.IsWithin(known, path));
            await paths.FillAsync(path, version, hasHadData, async place =>
            {
                await archive.UnpackAsync(place);
                directories.NoteFilling(path, version, await archive.ReadAsync());
            });
        }
        else if (archive.Sent.Delivery == Delivery.WritableFile)
            await PlaceAsync(archive, hasHadData: replica.FoundVolumes.ContainsKey(path));
        else if (!paths.IsOwn(path))
            return await CopyAsync(archive);
        return null;
    }

    private async Task PlaceAsync(FileArchive archive, bool hasHadData)
    {
        var (path, version) = (archive.Sent.Path, archive.Sent.Version);
        // Files from Git or a text go to the service's user, who may be another one by now.
        await paths.PlaceAsync(
            path, version, hasHadData, archive.UnpackAsync,
            DataPaths.IsChosenByCluster(path) ? null : archive.ReadChosenAsync);
        try
        {
            await paths.GrantAsync(path, version, archive.ReadChosenAsync);
        }
        catch (ContainerException)
        {
            // The replica has its data, so a lost archive must not stop it. The next start tries again.
        }
    }

    private async Task<string> CopyAsync(FileArchive archive)
    {
        var copy = Path.Combine(memory, archive.Sent.Version);
        if (Directory.Exists(copy))
            return archive.PathIn(copy);
        MemoryDirectory.Ensure(memory);
        var unfinished = Directory.CreateDirectory(copy + ".new").FullName;
        try
        {
            await archive.UnpackAsync(unfinished);
            Directory.Move(unfinished, copy);
            return archive.PathIn(copy);
        }
        finally
        {
            FileTree.DeleteLeftover(unfinished);
        }
    }
}
