using System.Collections.Concurrent;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Replicas;

/// <summary>Checks that the bind mounts of a replica have their data. It also finds out which of them tie the replica
/// to this node, because the servers know only their paths.</summary>
/// <param name="store">Has the records of the directories.</param>
/// <param name="isAsDelivered">Returns whether a file is still as the cluster has written it.</param>
internal sealed class BindPaths(PathStore store, Func<string, bool> isAsDelivered)
{
    private readonly ConcurrentDictionary<(string Replica, string Path), (PathKind Kind, long SinceMs)> _seen = [];

    /// <summary>The kinds of all writable paths. Only single local files are read again, so this never waits for a
    /// file server.</summary>
    public Dictionary<string, PathKind> Kinds => _seen.GroupBy(s => s.Key.Path).ToDictionary(
        path => path.Key, path => path.Max(s => KindNow(path.Key, s.Value.Kind, s.Value.SinceMs)));

    /// <summary>Returns the replica without the data that a reboot has deleted as usual, such as that below /tmp. No
    /// wait would bring those files back.</summary>
    public Assignment WithoutFleeting(Assignment replica)
    {
        var deleted = replica.FoundVolumes.Keys
            .Where(path => FleetingPaths.DirectoryOf(path) is not null && store.IsEmptySinceBoot(path)).ToList();
        var rest = deleted.Count > 0 ? replica.Clone() : replica;
        deleted.ForEach(path => rest.FoundVolumes.Remove(path));
        return rest;
    }

    /// <exception cref="ContainerException">The replica would begin without its data.</exception>
    public void Check(Assignment replica)
    {
        // A directory comes before those inside it, because they arrive with it.
        foreach (var (path, arrival) in replica.FoundVolumes.OrderBy(v => v.Key, StringComparer.Ordinal))
            if (DataPaths.IsPath(path))
                store.Settle(path, arrival);
        foreach (var path in replica.SharedPaths)
            if (!Path.Exists(path) || (KindOf(path) == PathKind.PathLocal && PathArrival.IsEmpty(path)))
                throw new ContainerException(
                    $"{path} had the service's files on a network file system or as a single file, but this machine "
                    + $"lacks them; mount or copy them here, or give them up with `orc volume rm --force {path}`");
        foreach (var path in ReadOnlyPathsOf(replica))
            store.Disks.Check(path);
    }

    /// <summary>Examines the paths of a replica whose container exists.</summary>
    public void Note(Assignment replica, long createdMs)
    {
        NoteDisks(replica);
        var writable = replica.Spec.Container.Mounts.Where(m => !m.ReadOnly);
        foreach (var path in writable.Select(DataPaths.RecordOf).OfType<string>())
            try
            {
                var kind = KindOf(path);
                _seen[(replica.ReplicaId, path)] = (kind, createdMs);
                if (kind == PathKind.PathLocal)
                    store.Note(path);
            }
            catch (IOException)
            {
                // Without a report the path ties its replica, which is the safe side.
            }
    }

    /// <summary>Returns the single files that were written to since the replica's container was created.</summary>
    public IEnumerable<string> FindChangedFiles(Assignment replica, long createdMs) =>
        replica.Spec.Container.Mounts.Where(m => !m.ReadOnly).Select(DataPaths.Of).OfType<string>().Where(path =>
            IsLocalFile(replica.ReplicaId, path)
            && KindNow(path, PathKind.PathUnchangedFile, createdMs) == PathKind.PathChangedFile);

    /// <summary>Returns whether a writable path of the replica is on a network file system, and no mere socket.
    /// </summary>
    public bool HasFileServer(string replicaId) => _seen.Any(seen => seen.Key.Replica == replicaId
        && seen.Value.Kind == PathKind.PathShared
        && PathKinds.IsOfNetwork(Mounts.Containing(FileSystem.RealPath(seen.Key.Path))));

    public void Forget(string replicaId)
    {
        foreach (var key in _seen.Keys.Where(key => key.Replica == replicaId))
            _seen.TryRemove(key, out _);
    }

    private static IEnumerable<string> ReadOnlyPathsOf(Assignment replica) =>
        (replica.Spec?.Container?.Mounts ?? []).Where(mount => mount is { ReadOnly: true, Files: null })
            .Select(DataPaths.RecordOf).OfType<string>();

    private void NoteDisks(Assignment replica)
    {
        foreach (var path in ReadOnlyPathsOf(replica))
            try
            {
                store.Disks.Note(path);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The container has its files, so a missing record must not stop it.
            }
    }

    private static PathKind KindOf(string path)
    {
        var real = FileSystem.RealPath(path);
        return PathKinds.Of(Mounts.Containing(real), FileSystem.Status(real)?.Kind);
    }

    // An agent that has just started has not seen the path yet, and must not wait for a file server.
    private bool IsLocalFile(string replicaId, string path) => _seen.TryGetValue((replicaId, path), out var seen)
        ? seen.Kind == PathKind.PathUnchangedFile
        : !PathKinds.IsOfNetwork(Mounts.Containing(path)) && File.Exists(path);

    private PathKind KindNow(string path, PathKind kind, long sinceMs)
    {
        try
        {
            return kind == PathKind.PathUnchangedFile && FileSystem.Status(FileSystem.RealPath(path)) is { } status
                && (status.ChangedSeconds * 1000) + (status.ChangedNanoseconds / 1_000_000) > sinceMs
                && !isAsDelivered(path)
                ? PathKind.PathChangedFile : kind;
        }
        catch (IOException)
        {
            return kind;
        }
    }
}
