using System.Collections.Concurrent;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Agent.Replicas;

/// <summary>Notices the first write to each anonymous volume, from which on it ties its replica to this node.</summary>
/// <param name="isUnchanged">Returns whether a volume still has only the files of its image.</param>
internal sealed class UnwrittenVolumes(Func<string, bool> isUnchanged, TimeProvider time)
{
    // An image can bring thousands of files, and their searches may take only a hundredth of the time.
    private const int RestFactor = 100;

    private readonly ConcurrentDictionary<string, IReadOnlyList<string>> _byReplica = [];
    private readonly ConcurrentDictionary<string, Look> _looks = [];
    private Task _search = Task.CompletedTask;

    public void Watch(string replicaId, IEnumerable<string> volumes)
    {
        // The volume may have been made anew for this replica.
        foreach (var name in _byReplica[replicaId] = [.. volumes.Where(VolumeNames.IsOfSlot)])
            _looks.TryRemove(name, out _);
    }

    public void Forget(string replicaId)
    {
        if (_byReplica.TryRemove(replicaId, out var names))
            foreach (var name in names.Except(_byReplica.Values.SelectMany(others => others)))
                _looks.TryRemove(name, out _);
    }

    /// <summary>Returns the results of the last search, and begins the next one. So a slow disk delays no heartbeat.
    /// </summary>
    public Dictionary<string, PathKind> Report()
    {
        var due = _byReplica.Values.SelectMany(names => names).Distinct().Where(IsDue).ToList();
        if (due.Count > 0 && _search.IsCompleted)
            _search = Task.Run(() => due.ForEach(name => IsWritten(name)));
        return _looks.ToDictionary(
            look => look.Key, look => look.Value.IsWritten ? PathKind.PathChangedFile : PathKind.PathUnchangedFile);
    }

    /// <summary>Looks a last time, because many programs save their files when they stop.</summary>
    public IEnumerable<string> FindWritten(string replicaId) =>
        [.. (_byReplica.GetValueOrDefault(replicaId) ?? []).Where(IsWritten)];

    private bool IsDue(string name) => _looks.GetValueOrDefault(name) is not { } last
        || (!last.IsWritten && time.GetElapsedTime(last.Ended) >= last.Took * RestFactor);

    private bool IsWritten(string name)
    {
        if (_looks.GetValueOrDefault(name) is { IsWritten: true })
            return true;
        var began = time.GetTimestamp();
        var look = new Look(!IsSurelyUnchanged(name), time.GetTimestamp(), time.GetElapsedTime(began));
        return _looks.AddOrUpdate(name, look, (_, other) => other.IsWritten ? other : look).IsWritten;
    }

    private bool IsSurelyUnchanged(string name)
    {
        try
        {
            return isUnchanged(name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private sealed record Look(bool IsWritten, long Ended, TimeSpan Took);
}
