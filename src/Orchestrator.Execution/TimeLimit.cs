namespace Orchestrator.Execution;

/// <summary>Gives work a token that is cancelled when its time is over, or when its caller stops it.</summary>
public sealed class TimeLimit : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationToken _stop, _otherStop;
    private readonly CancellationTokenRegistration _link, _otherLink;

    /// <summary>Makes a limit on the machine's clock, for sockets and programs, which a test's clock cannot hurry.
    /// </summary>
    public TimeLimit(TimeSpan length, CancellationToken stop = default, CancellationToken otherStop = default)
        : this(length, TimeProvider.System, stop, otherStop)
    {
    }

    /// <param name="length">With <see cref="Timeout.InfiniteTimeSpan"/>, only a restart begins the time.</param>
    public TimeLimit(
        TimeSpan length, TimeProvider time, CancellationToken stop = default, CancellationToken otherStop = default)
    {
        _source = new CancellationTokenSource(length, time);
        (Length, Token) = (length, _source.Token);
        (_stop, _link) = (stop, stop.UnsafeRegister(Cancel, _source));
        (_otherStop, _otherLink) = (otherStop, otherStop.UnsafeRegister(Cancel, _source));
    }

    public TimeSpan Length { get; private set; }

    public CancellationToken Token { get; }

    /// <summary>True if the time is over, and the caller still wants the work.</summary>
    public bool IsExpired =>
        Token.IsCancellationRequested && !_stop.IsCancellationRequested && !_otherStop.IsCancellationRequested;

    /// <summary>Begins the time anew, for work that may take long while it makes progress.</summary>
    public void Restart() => _source.CancelAfter(Length);

    public void Restart(TimeSpan length) => _source.CancelAfter(Length = length);

    /// <summary>Runs work whose caller has no message of its own for an expired limit.</summary>
    /// <param name="what">Names the work for users, such as "the registration of a node".</param>
    /// <exception cref="TimeLimitException">The time is over.</exception>
    public async Task<T> RunAsync<T>(string what, Func<CancellationToken, Task<T>> work)
    {
        try
        {
            return await work(Token);
        }
        // gRPC and TLS report a cancellation with exceptions of their own.
        catch (Exception e) when (IsExpired)
        {
            throw new TimeLimitException($"{what} did not end within {this}", e);
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(string what, Func<CancellationToken, Task> work) => RunAsync(what, async token =>
    {
        await work(token);
        return true;
    });

    /// <summary>Returns the length for a message, such as "10 s".</summary>
    public override string ToString() => FormattableString.Invariant(Length.TotalSeconds switch
    {
        < 120 => $"{Length.TotalSeconds:0.#} s",
        < 7200 => $"{Length.TotalMinutes:0.#} min",
        _ => (FormattableString)$"{Length.TotalHours:0.#} h",
    });

    public void Dispose()
    {
        _link.Dispose();
        _otherLink.Dispose();
        _source.Dispose();
    }

    private static void Cancel(object? source) => ((CancellationTokenSource)source!).Cancel();
}
