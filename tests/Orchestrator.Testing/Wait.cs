using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit;

namespace Orchestrator.Testing;

/// <summary>Polls a condition until it holds. The limit ends a hanging test, and is no test of speed.</summary>
public static class Wait
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <returns>The time until the condition held.</returns>
    public static async Task<TimeSpan> UntilAsync(string what, Func<Task<bool>> condition, TimeSpan? limit = null)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition().ConfigureAwait(false))
            await Task.Delay(NextPause(what, clock.Elapsed, limit ?? Limit)).ConfigureAwait(false);
        return clock.Elapsed;
    }

    public static Task UntilAsync(
        Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(what, condition);

    public static Task UntilAsync(
        Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        UntilAsync(what, () => Task.FromResult(condition()));

    /// <summary>Waits on the calling thread, which may hold a lock or be in a namespace.</summary>
    public static void Until(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "")
    {
        var clock = Stopwatch.StartNew();
        while (!condition())
            Thread.Sleep(NextPause(what, clock.Elapsed, Limit));
    }

    // The pause grows, because many conditions start programs, which slow down the product.
    private static TimeSpan NextPause(string what, TimeSpan waited, TimeSpan limit)
    {
        Assert.True(waited < limit, $"not within {limit.TotalSeconds} s: {what}");
        return TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 10, 2, 250));
    }
}
