using System.Collections.Concurrent;
using Orchestrator.Execution;
using Xunit;

namespace Orchestrator.Tests.Execution;

/// <summary>A loop fails alone, backs off, and is reported while it keeps failing.</summary>
public sealed class SupervisorTests : IDisposable
{
    private readonly ManualTime _time = new ManualTime();
    private readonly ConcurrentQueue<string> _reports = new ConcurrentQueue<string>();
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(Deadline);
    private readonly Supervisor _supervisor;

    public SupervisorTests() => _supervisor = new Supervisor(_time, (loop, _) => _reports.Enqueue(loop.Name));

    private static CancellationToken Deadline => Control.ServerGroup.Deadline;

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task A_failing_loop_backs_off_and_is_named_until_it_has_recovered()
    {
        var (attempts, pauses) = (0, new List<double>());
        Task FailAsync(CancellationToken stop) => ++attempts <= 7 ? throw new IOException("hunter2") : Idle(stop);
        _ = _supervisor.KeepRunningAsync(new BackgroundLoop("polls", FailAsync) { Subject = "source a" }, _stop.Token);

        while (pauses.Count < 7)
        {
            pauses.Add((await _time.NextTimerAsync(Deadline)).TotalSeconds);
            Assert.Equal(pauses.Count >= 3 ? 1 : 0, _supervisor.Troubles.Count);
            _time.Advance(TimeSpan.FromSeconds(pauses[^1]));
        }

        Assert.Equal([1, 2, 4, 8, 16, 30, 30], pauses);
        Assert.Equal(["loop \"polls\" of source a keeps failing with IOException"], _supervisor.Troubles);
        Assert.Equal(7, _reports.Count);
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty(_supervisor.Troubles);
    }

    [Fact]
    public async Task A_failure_ends_the_tasks_of_its_attempt_and_no_other_loop()
    {
        var (own, other) = (Task.CompletedTask, Task.CompletedTask);
        Task FailAsync(CancellationToken stop)
        {
            own = Idle(stop);
            throw new InvalidOperationException();
        }
        BackgroundLoop[] loops =
        [
            new BackgroundLoop("other", stop => other = Idle(stop)), new BackgroundLoop("failing", FailAsync),
            new BackgroundLoop("done", _ => Task.CompletedTask),
        ];

        var group = _supervisor.RunAsync(loops, _stop.Token);
        await _time.NextTimerAsync(Deadline);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => own);
        Assert.Equal((false, false), (other.IsCompleted, group.IsCompleted));
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => group);
        Assert.Equal(["failing"], _reports);
    }

    [Fact]
    public async Task A_vital_loop_ends_its_group_with_its_error()
    {
        var other = Task.CompletedTask;
        BackgroundLoop[] loops =
        [
            new BackgroundLoop("other", stop => other = Idle(stop)),
            BackgroundLoop.Vital("store", _ => throw new IOException()),
        ];

        await Assert.ThrowsAsync<IOException>(() => _supervisor.RunAsync(loops, _stop.Token));

        Assert.True(other.IsCanceled);
        Assert.Empty(_reports);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_cancellation_is_a_failure_unless_the_stop_follows(bool isStopped, int reports)
    {
        var loop = new BackgroundLoop("timeout", _ => throw new OperationCanceledException());
        var attempt = _supervisor.TryAsync(loop, _stop.Token);
        var pause = await _time.NextTimerAsync(Deadline);

        if (!isStopped)
        {
            _time.Advance(pause);
            await _time.NextTimerAsync(Deadline);
        }
        await _stop.CancelAsync();

        Assert.False(await attempt);
        Assert.Equal(reports, _reports.Count);
    }

    private static Task Idle(CancellationToken stop) => new TaskCompletionSource().Task.WaitAsync(stop);
}
