namespace Orchestrator.Control.Hosting;

/// <summary>Ends the calls that this server has forwarded to a server that no longer leads. Their connections tolerate
/// a long silence, but Raft notices a dead leader at once.</summary>
/// <param name="leader">Returns the leader's address, or null while this server knows none.</param>
/// <param name="lost">Gets the address of a server that has stopped being the leader.</param>
internal sealed class ForwardedCalls(Func<string?> leader, Action<string> lost, TimeProvider time) : IDisposable
{
    /// <summary>The time for which a call waits for a leader. An election ends within it.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly HashSet<Call> _calls = [];
    private ITimer? _timer;
    private string? _known;
    private long _knownAt;

    /// <param name="hasAnswered">Tells whether the leader has begun its response.</param>
    /// <param name="forward">Forwards the call until it ends or is cancelled.</param>
    public async Task<T> RunAsync<T>(string address, Func<bool> hasAnswered, Func<CancellationToken, Task<T>> forward)
    {
        using var end = new CancellationTokenSource();
        var call = new Call(address, hasAnswered, end);
        lock (_lock)
        {
            Note(address);
            _timer ??= time.CreateTimer(_ => Check(), null, s_period, s_period);
            _calls.Add(call);
        }
        try
        {
            return await forward(end.Token);
        }
        finally
        {
            lock (_lock)
                _calls.Remove(call);
        }
    }

    public void Dispose() => _timer?.Dispose();

    internal void Check()
    {
        lock (_lock)
        {
            Note(leader());
            foreach (var call in _calls.Where(IsHopeless).ToList())
                call.End.Cancel();
        }
    }

    private void Note(string? address)
    {
        if (address == _known)
            return;
        if (_known is not null)
            lost(_known);
        (_known, _knownAt) = (address, time.GetTimestamp());
    }

    // A stream that has begun outlasts a dropout of this server, because the leader may be the same afterwards.
    private bool IsHopeless(Call call) => _known is null
        ? time.GetElapsedTime(_knownAt) > Patience && !call.HasAnswered()
        : _known != call.Leader;

    private sealed record Call(string Leader, Func<bool> HasAnswered, CancellationTokenSource End);
}
