using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Orchestrator.Testing;

/// <summary>Polls a condition until it holds. The limit ends a hanging test, and is no test of speed.</summary>
public static class Wait
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    /// <returns>The time until the condition held.</returns>
    public static async Task<TimeSpan> UntilAsync(string what, Func<Task<bool>> condition, TimeSpan? limit = null)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition().ConfigureAwait(false))
            await Task.Delay(NextPause(what, clock.Elapsed, limit ?? Limit)).ConfigureAwait(false);
        // A limit of the caller may be what the test checks.
        if (limit is null)
            TimeLimit.ReportIfClose(what, clock.Elapsed, Limit);
        return clock.Elapsed;
    }

    public static Task UntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(what, condition);

    public static Task UntilAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(what, () => Task.FromResult(condition()));

    /// <summary>Repeats a check until it returns an empty text. A timeout reports the last text.</summary>
    public static async Task<TimeSpan> UntilNoErrorAsync(string what, Func<Task<string>> check, TimeSpan? limit = null)
    {
        var error = "";
        try
        {
            return await UntilAsync(what, async () => (error = await check()).Length == 0, limit);
        }
        catch (TimeoutException timeout)
        {
            throw new TimeoutException($"{timeout.Message}\n{error}", timeout);
        }
    }

    /// <summary>Repeats a call while it throws an expected exception, and returns its result.</summary>
    public static async Task<T> UntilSucceedsAsync<T>(
        Func<Task<T>> call, Func<Exception, bool> isExpected, [CallerArgumentExpression(nameof(call))] string what = "")
    {
        T result = default!;
        await UntilNoErrorAsync(what, async () =>
        {
            try
            {
                result = await call();
                return "";
            }
            catch (Exception error) when (isExpected(error))
            {
                return error.ToString();
            }
        });
        return result;
    }

    /// <summary>Waits on the calling thread, which may hold a lock or be in a namespace.</summary>
    public static void Until(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "")
    {
        var clock = Stopwatch.StartNew();
        while (!condition())
            Thread.Sleep(NextPause(what, clock.Elapsed, Limit));
        TimeLimit.ReportIfClose(what, clock.Elapsed, Limit);
    }

    // The pause grows, because many conditions start programs, which slow down the product.
    private static TimeSpan NextPause(string what, TimeSpan waited, TimeSpan limit)
    {
        if (waited >= limit)
            throw new TimeoutException($"not within {limit.TotalSeconds} s: {what}");
        return TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 10, 2, 250));
    }
}
