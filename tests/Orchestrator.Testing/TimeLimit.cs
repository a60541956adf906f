using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit;
using Xunit.Sdk;

namespace Orchestrator.Testing;

/// <summary>
/// A time limit only catches a hang. A test that needs a large part of its limit fails on a slower machine, so it is
/// reported, and the gate repeats these reports in its last lines.
/// </summary>
public static class TimeLimit
{
    /// <summary>The limit of a test whose servers run in its own process.</summary>
    public const int Milliseconds = 240_000;

    private const double SafeShare = 0.25;

    private static readonly ConditionalWeakTable<ITest, ConcurrentDictionary<string, Begun>> s_limits = [];

    /// <summary>Notes that a limit of the present test begins now. It replaces an earlier one of that name.</summary>
    public static void Begin(string name, TimeSpan limit)
    {
        if (TestContext.Current.Test is { } test)
            s_limits.GetOrCreateValue(test)[name] = new Begun(Stopwatch.GetTimestamp(), limit);
    }

    /// <summary>Reports the limits of which the present test has used too much.</summary>
    public static void EndAll()
    {
        if (TestContext.Current.Test is not { } test || !s_limits.TryGetValue(test, out var limits))
            return;
        foreach (var (name, begun) in limits)
            ReportIfClose(name, Stopwatch.GetElapsedTime(begun.Timestamp), begun.Limit);
    }

    public static void ReportIfClose(string name, TimeSpan used, TimeSpan limit)
    {
        if (Describe(name, used, limit) is { } report)
            TestContext.Current.SendDiagnosticMessage(
                $"[Close To Limit] {TestContext.Current.Test?.TestDisplayName ?? "a fixture"}: {report}");
    }

    /// <returns>Null if enough of the limit is left.</returns>
    public static string? Describe(string name, TimeSpan used, TimeSpan limit) => used > limit * SafeShare
        ? $"{used.TotalSeconds:0} s of {limit.TotalSeconds:0} s for {name.ReplaceLineEndings(" ")}" : null;

    private sealed record Begun(long Timestamp, TimeSpan Limit);
}
