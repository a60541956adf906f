using Xunit;

namespace Orchestrator.Testing;

/// <summary>Prints a time for <c>make bench-recovery</c>, which judges it. No test fails for being slow.</summary>
public static class Goal
{
    /// <summary>The name and value of the trait by which the benchmark finds its tests.</summary>
    public const string Bench = "Bench", Recovery = "recovery";

    public static void Report(string what, TimeSpan took, double goalSeconds) =>
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"goal {(took.TotalSeconds <= goalSeconds ? "held" : "missed")}: "
            + $"{what} after {took.TotalSeconds:F2} s (at most {goalSeconds} s)");
}
