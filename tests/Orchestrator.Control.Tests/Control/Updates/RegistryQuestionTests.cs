using System.Net;
using Orchestrator.Control.Updates;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Xunit;

namespace Orchestrator.Tests.Control.Updates;

public sealed class RegistryQuestionTests : IDisposable
{
    private static readonly TimeSpan s_minute = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new ManualTime();
    private readonly RegistryQuestions _questions;
    private int _asked;

    public RegistryQuestionTests() => _questions = new RegistryQuestions(s_minute, _time);

    public void Dispose() => _questions.Dispose();

    [Fact]
    public async Task An_answer_is_shared_until_it_is_too_old()
    {
        Assert.Equal(("1", "1"), ((await AskAsync("hub", "a")).Value, (await AskAsync("hub", "a")).Value));
        _time.Advance(s_minute);
        Assert.Equal("2", (await AskAsync("hub", "a")).Value);
    }

    [Fact]
    public async Task A_registry_is_left_alone_for_the_time_that_it_names()
    {
        var limit = new RegistryException(
            RegistryFailure.BadAnswer, ImageReference.Parse("secret"), null, "slow", HttpStatusCode.TooManyRequests)
        {
            RetryAfter = 30 * s_minute,
        };
        await _questions.AskAsync("hub", "a", s_minute, _ => Task.FromException<string>(limit));
        _time.Advance(20 * s_minute);
        Assert.Equal(
            "registry hub has failed or limits requests, so it is left alone for 10 min",
            (await AskAsync("hub", "b")).Problem);
        Assert.Equal("1", (await AskAsync("other", "c")).Value);
        _time.Advance(10 * s_minute);
        Assert.Equal("2", (await AskAsync("hub", "b")).Value);
    }

    [Fact]
    public async Task A_silent_registry_gets_few_requests_at_once_and_delays_no_other()
    {
        var silent = Enumerable.Range(0, 20).Select(i => _questions.AskAsync("slow", $"{i}", s_minute, async stop =>
        {
            await Task.Delay(Timeout.Infinite, stop);
            return "";
        })).ToList();
        await Wait.UntilAsync(() => _time.Timers == 4);
        Assert.Equal("1", (await AskAsync("hub", "a")).Value);
        Assert.DoesNotContain(silent, question => question.IsCompleted);
        _time.Advance(s_minute);
        var first = await await Task.WhenAny(silent).WaitAsync(ServerGroup.Deadline);
        Assert.Equal("registry slow did not answer in time", first.Problem);
    }

    private Task<Found<string>> AskAsync(string registry, string key) =>
        _questions.AskAsync(registry, key, s_minute, _ => Task.FromResult($"{Interlocked.Increment(ref _asked)}"));
}
