namespace Orchestrator.Control.Backups;

/// <summary>Ends a restic that only repeats failed requests. Newer releases would do that for a quarter of an hour.
/// The class is thread-safe.</summary>
internal sealed class ResticRetries : IDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private readonly ITimer _timer;
    private readonly Lock _lock = new Lock();
    private bool _isRetrying;

    public ResticRetries(TimeProvider time, Action end) => _timer = time.CreateTimer(
        _ =>
        {
            HasExpired = true;
            end();
        },
        null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public bool HasExpired { get; private set; }

    /// <param name="errors">The newest part of the standard error, from the beginning of a line.</param>
    public void Read(string errors)
    {
        var (failure, success) = (
            errors.LastIndexOf("returned error, retrying", StringComparison.Ordinal),
            errors.LastIndexOf("operation successful after", StringComparison.Ordinal));
        if (failure != success)
            Set(isRetrying: failure > success);
    }

    public void NoteProgress() => Set(isRetrying: false);

    public void Dispose() => _timer.Dispose();

    private void Set(bool isRetrying)
    {
        lock (_lock)
        {
            if (isRetrying != _isRetrying)
                _timer.Change(isRetrying ? Limit : Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _isRetrying = isRetrying;
        }
    }
}
