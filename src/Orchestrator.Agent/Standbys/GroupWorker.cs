using Microsoft.Extensions.Logging;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Standbys;

/// <summary>The work of this node for a group of volumes. It lasts while their epochs and the other node stay the
/// same.</summary>
internal abstract class GroupWorker(StandbyParts parts, StandbyOrder order) : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private volatile TaskCompletionSource _changed = NewSignal();
    private volatile StandbyOrder _order = order;
    private Task _running = Task.CompletedTask;

    public StandbyOrder Order => _order;

    public IReadOnlyList<string> Names { get; } = [.. order.Volumes.Select(volume => volume.Name)];

    public string? Problem { get; private set; }

    protected StandbyParts Parts => parts;

    protected CancellationToken Ended { get; private set; }

    public bool Continues(StandbyOrder next) => next.PeerId == Order.PeerId && next.Volumes.Equals(Order.Volumes);

    public void Start()
    {
        Ended = _ended.Token;
        _running = Task.Run(RunAsync);
    }

    public void Update(StandbyOrder next)
    {
        if (next.Equals(_order))
            return;
        _order = next;
        Interlocked.Exchange(ref _changed, NewSignal()).SetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running;
        _ended.Dispose();
    }

    protected abstract Task RunAsync();

    /// <summary>Repeats a step after the time that it returns, counted from its start, or after a new order.</summary>
    protected async Task RepeatAsync(Func<Task<long>> step)
    {
        while (!Ended.IsCancellationRequested)
        {
            var (changed, beganMs) = (_changed.Task, parts.Time.NowMs());
            var waitMs = await step() + beganMs - parts.Time.NowMs();
            await changed.WaitAsync(TimeSpan.FromMilliseconds(Math.Max(0, waitMs)), parts.Time, Ended)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected void Note(string? problem)
    {
        if (problem is not null && Problem is null && !Ended.IsCancellationRequested)
            parts.Logger.LogWarning("standby of volume {Names}: {Problem}", string.Join(", ", Names), problem);
        Problem = problem;
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
