using System.Net;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Updates;

/// <summary>Keeps the questions to registries within their limits. Equal questions share one answer. Each registry has
/// its own queue, so a slow one delays no other. The class is thread-safe.</summary>
/// <param name="pause">The time for which a registry is left alone after it has not answered.</param>
internal sealed class RegistryQuestions(TimeSpan pause, TimeProvider time) : IDisposable
{
    private const int AtOnce = 4, TransientPauses = 5, LastingPauses = 60, TextMost = 400;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(45), s_unused = TimeSpan.FromHours(1);
    private static readonly TimeSpan s_pauseMost = TimeSpan.FromHours(6);

    private readonly Lock _lock = new Lock();
    private readonly Dictionary<string, Question> _questions = [];
    private readonly Dictionary<string, Line> _lines = [];
    private readonly CancellationTokenSource _stop = new CancellationTokenSource();

    /// <summary>Returns whether <see cref="AskAsync"/> would send no request.</summary>
    public bool Knows(string key, TimeSpan age)
    {
        lock (_lock)
            return Find(key, age) is not null;
    }

    /// <summary>Returns an answer of at most this age. The task never fails, and goes on if nobody waits.</summary>
    /// <param name="key">Identifies the question.</param>
    /// <param name="limit">The time for a question that needs many requests.</param>
    public Task<Found<T>> AskAsync<T>(
        string registry, string key, TimeSpan age, Func<CancellationToken, Task<T>> ask, TimeSpan? limit = null)
        where T : class
    {
        lock (_lock)
        {
            if (Find(key, age) is not { } question)
            {
                ForgetUnused();
                var line = _lines.TryGetValue(registry, out var known) ? known : _lines[registry] = new Line(registry);
                var next = new Question(line);
                next.Answer = Task.Run(() => RunAsync(next, ask, limit ?? s_patience));
                question = _questions[key] = next;
            }
            question.Used = time.GetTimestamp();
            return (Task<Found<T>>)question.Answer;
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
    }

    private Question? Find(string key, TimeSpan age) => _questions.GetValueOrDefault(key) is { } known
        && (!known.Answer.IsCompleted || time.GetElapsedTime(known.Answered) < (age < known.Life ? age : known.Life))
            ? known : null;

    private void ForgetUnused()
    {
        foreach (var (key, question) in _questions)
            if (question.Answer.IsCompleted && time.GetElapsedTime(question.Used) > s_unused)
                _questions.Remove(key);
        foreach (var unused in _lines.Values.Except(_questions.Values.Select(question => question.Line)).ToList())
            if (FindPause(unused) is null)
                _lines.Remove(unused.Registry);
    }

    private async Task<Found<T>> RunAsync<T>(Question question, Func<CancellationToken, Task<T>> ask, TimeSpan length)
        where T : class
    {
        await question.Line.Turns.WaitAsync();
        try
        {
            if (FindPause(question.Line) is { } reason)
                return Fail<T>(question, reason, 1);
            using var limit = new TimeLimit(length, time, _stop.Token);
            return new Found<T>(await ask(limit.Token));
        }
        // A strange answer of one registry must not end the leader's work.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return Explain<T>(question, e);
        }
        finally
        {
            question.Answered = time.GetTimestamp();
            question.Line.Turns.Release();
        }
    }

    private Found<T> Explain<T>(Question question, Exception error)
        where T : class
    {
        var line = question.Line;
        var problem = error switch
        {
            OperationCanceledException => $"registry {line.Registry} did not answer in time",
            Grpc.Core.RpcException login => login.Status.Detail,
            _ => error.Message,
        };
        if (PauseAfter(error) is { } length)
            line.Pause = new Pause(time.GetTimestamp(), length < s_pauseMost ? length : s_pauseMost);
        return Fail<T>(
            question, problem, error is RegistryException { IsTransient: false } ? LastingPauses : TransientPauses);
    }

    private TimeSpan? PauseAfter(Exception error) => error switch
    {
        RegistryException { RetryAfter: { Ticks: > 0 } wanted } => wanted,
        RegistryException { IsQuotaUsedUp: true } => LastingPauses * pause,
        RegistryException { Status: HttpStatusCode.TooManyRequests } => TransientPauses * pause,
        RegistryException { Failure: RegistryFailure.Unreachable } => pause,
        _ => null,
    };

    private Found<T> Fail<T>(Question question, string problem, int pauses)
        where T : class
    {
        question.Life = pauses * pause;
        return new Found<T>(null, ShortText.Line(problem, TextMost));
    }

    // The text leaves out the cause, because that may name an image of another stack.
    private string? FindPause(Line line) =>
        line.Pause is { } last && last.Length - time.GetElapsedTime(last.Began) is { Ticks: > 0 } rest
            ? $"registry {line.Registry} has failed or limits requests, so it is left alone for "
                + Amount.Time((long)rest.TotalMilliseconds) : null;

    private sealed record Pause(long Began, TimeSpan Length);

    private sealed class Line(string registry)
    {
        public string Registry => registry;

        public SemaphoreSlim Turns { get; } = new SemaphoreSlim(AtOnce);

        public Pause? Pause { get; set; }
    }

    private sealed class Question(Line line)
    {
        public Line Line => line;

        public Task Answer { get; set; } = Task.CompletedTask;

        public long Used { get; set; }

        public long Answered { get; set; }

        /// <summary>A failure is asked again sooner than an answer.</summary>
        public TimeSpan Life { get; set; } = TimeSpan.MaxValue;
    }
}
