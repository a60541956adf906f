using Orchestrator.Control.Hosting;
using Xunit;

namespace Orchestrator.Tests.Control.Hosting;

public sealed class ForwardedCallsTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly List<string> _lost = [];
    private readonly ForwardedCalls _calls;
    private string? _leader = "a";

    public ForwardedCallsTests() => _calls = new(() => _leader, _lost.Add, _time);

    public void Dispose() => _calls.Dispose();

    [Fact]
    public void All_calls_end_when_another_server_leads()
    {
        var (stream, question) = (Forward(hasAnswered: true), Forward(hasAnswered: false));
        _calls.Check();
        Assert.False(stream.IsCancellationRequested || question.IsCancellationRequested);

        _leader = "b";
        _calls.Check();

        Assert.True(stream.IsCancellationRequested && question.IsCancellationRequested);
        Assert.Equal(["a"], _lost);
    }

    [Fact]
    public void A_stream_outlasts_a_time_without_a_leader_and_a_question_does_not()
    {
        var (stream, question) = (Forward(hasAnswered: true), Forward(hasAnswered: false));
        _leader = null;
        _calls.Check();
        Assert.False(question.IsCancellationRequested);

        _time.Advance(TimeSpan.FromSeconds(30));
        _calls.Check();
        _leader = "a";
        _calls.Check();

        Assert.Equal((false, true), (stream.IsCancellationRequested, question.IsCancellationRequested));
    }

    private CancellationToken Forward(bool hasAnswered)
    {
        var end = CancellationToken.None;
        _ = _calls.RunAsync("a", () => hasAnswered, given =>
        {
            end = given;
            return new TaskCompletionSource<int>().Task;
        });
        return end;
    }
}
