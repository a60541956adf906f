namespace Orchestrator.Model.Status;

/// <summary>Notes each failure of a job as soon as it happens. The cluster may start the next attempt at once, so the
/// failure would otherwise be gone before the user sees it.</summary>
/// <param name="revision">The revision of the change. Earlier failures are left out.</param>
internal sealed class JobFailures(ulong revision)
{
    private readonly HashSet<string> _seen = [];
    private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);
    private bool _began;

    /// <summary>The number of failures by the name of the job.</summary>
    public IReadOnlyDictionary<string, int> Counts => _counts;

    /// <returns>A sentence for each new failure. The last attempt gets none, because the verdict names it.</returns>
    public IReadOnlyList<string> Follow(WatchStackResponse stack)
    {
        var services = stack.Services.Select(s => s.Service).ToList();
        var jobs = services.Where(s => JobProgress.IsAwaited(s, stack)).ToDictionary(s => s.Id);
        var failed = stack.Replicas.Where(JobProgress.IsFailed).OrderBy(r => r.CreatedRevision)
            .Where(r => r.SpecRevision == jobs.GetValueOrDefault(r.ServiceId)?.SpecRevision && _seen.Add(r.Id))
            .Where(r => _began || r.CreatedRevision >= revision).ToList();
        _began = true;
        foreach (var name in failed.Select(r => jobs[r.ServiceId].Name))
            _counts[name] = _counts.GetValueOrDefault(name) + 1;
        return failed.FindAll(r => !r.IsGivenUp(jobs[r.ServiceId].Spec.Restart))
            .ConvertAll(r => $"{JobProgress.Failure(r)}; the cluster tries again");
    }
}
