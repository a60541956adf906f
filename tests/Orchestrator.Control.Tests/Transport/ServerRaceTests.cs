using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class ServerRaceTests
{
    private readonly Dictionary<string, TaskCompletionSource<Stream>> _attempts = new()
    {
        ["a"] = new(), ["b"] = new(), ["c"] = new(),
    };

    [Fact]
    public async Task A_silent_server_does_not_hold_up_the_next()
    {
        _attempts["b"].SetResult(Stream.Null);

        Assert.Equal("b", await ConnectAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task A_slow_attempt_goes_on_after_the_others_have_failed()
    {
        _attempts["b"].SetException(new IOException("b refuses"));
        _attempts["c"].SetException(new IOException("c refuses"));
        var connecting = ConnectAsync(TimeSpan.Zero);
        Assert.False(connecting.IsCompleted);

        _attempts["a"].SetResult(Stream.Null);

        Assert.Equal("a", await connecting);
    }

    [Fact]
    public async Task A_refusal_ends_the_head_start_and_all_failures_are_named()
    {
        foreach (var (name, attempt) in _attempts)
            attempt.SetException(new IOException($"{name} refuses"));

        var failure = await Assert.ThrowsAsync<NoServerException>(() => ConnectAsync(Timeout.InfiniteTimeSpan));

        Assert.Equal("no server answers (a refuses; b refuses; c refuses)", failure.Message);
    }

    private async Task<string> ConnectAsync(TimeSpan headStart)
    {
        var race = ServerRace.ConnectAsync(
            [.. _attempts.Keys], (name, over) => _attempts[name].Task.WaitAsync(over), _ => headStart,
            TestContext.Current.CancellationToken);
        return (await race.WaitAsync(Wait.Limit, TestContext.Current.CancellationToken)).Address;
    }
}
