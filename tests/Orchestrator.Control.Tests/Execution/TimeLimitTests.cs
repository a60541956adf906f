using Orchestrator.Execution;
using Xunit;
using TimeLimit = Orchestrator.Execution.TimeLimit;

namespace Orchestrator.Tests.Execution;

/// <summary>A limit follows its clock, and tells its own end from a stop.</summary>
public sealed class TimeLimitTests : IDisposable
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new ManualTime();
    private readonly CancellationTokenSource _stop = new CancellationTokenSource();

    public void Dispose() => _stop.Dispose();

    [Theory]
    [InlineData(1.5, "the copy did not end within 1.5 s")]
    [InlineData(900, "the copy did not end within 15 min")]
    [InlineData(21_600, "the copy did not end within 6 h")]
    public async Task An_expired_limit_says_which_it_was_and_how_long(double seconds, string message)
    {
        using var limit = new TimeLimit(TimeSpan.FromSeconds(seconds), _time, _stop.Token);
        var copy = limit.RunAsync("the copy", IdleAsync);

        _time.Advance(limit.Length);

        Assert.Equal(message, (await Assert.ThrowsAsync<TimeLimitException>(() => copy)).Message);
        Assert.True(limit.IsExpired);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stop_by_either_token_is_no_expiry(bool isFirst)
    {
        var (stop, never) = (_stop.Token, CancellationToken.None);
        using var limit = new TimeLimit(Minute, _time, isFirst ? stop : never, isFirst ? never : stop);
        var copy = limit.RunAsync("the copy", IdleAsync);

        await _stop.CancelAsync();

        await Assert.ThrowsAsync<TaskCanceledException>(() => copy);
        Assert.False(limit.IsExpired);
    }

    [Fact]
    public void Progress_begins_the_time_anew()
    {
        using var limit = new TimeLimit(Minute, _time, _stop.Token);
        for (var piece = 0; piece < 3; piece++)
        {
            _time.Advance(Minute * 0.9);
            limit.Restart();
        }
        Assert.False(limit.Token.IsCancellationRequested);

        limit.Restart(Minute * 10);
        _time.Advance(Minute * 9);
        Assert.False(limit.IsExpired);
        _time.Advance(Minute);
        Assert.Equal((true, "10 min"), (limit.IsExpired, limit.ToString()));
    }

    [Fact]
    public void A_stop_after_the_end_of_the_work_is_harmless()
    {
        var limit = new TimeLimit(Minute, _time, _stop.Token);
        limit.Dispose();

        _stop.Cancel();

        Assert.False(limit.Token.IsCancellationRequested);
    }

    private static Task IdleAsync(CancellationToken stop) => Task.Delay(Timeout.InfiniteTimeSpan, stop);
}
