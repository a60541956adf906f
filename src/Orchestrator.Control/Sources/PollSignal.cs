namespace Orchestrator.Control.Sources;

/// <summary>Asks for polls of one source. A request during a poll gets another poll, because the first one may have
/// missed the push.</summary>
internal sealed class PollSignal
{
    private readonly Lock _lock = new Lock();
    private TaskCompletionSource _asked = Create(), _done = Create();
    private bool _rereads;

    public long PolledMs { get; set; }

    public Task Asked
    {
        get
        {
            lock (_lock)
                return _asked.Task;
        }
    }

    /// <param name="rereads">True if a user asks, who may have removed the cause of a problem.</param>
    /// <returns>A task that ends with the next poll that begins.</returns>
    public Task Ask(bool rereads)
    {
        lock (_lock)
        {
            _rereads |= rereads;
            _asked.TrySetResult();
            return _done.Task;
        }
    }

    /// <summary>Takes the requests for the poll that begins now.</summary>
    public (bool Rereads, TaskCompletionSource Done) Take()
    {
        lock (_lock)
        {
            var taken = (_rereads, _done);
            (_asked, _done, _rereads) = (Create(), Create(), false);
            return taken;
        }
    }

    private static TaskCompletionSource Create() =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
}
