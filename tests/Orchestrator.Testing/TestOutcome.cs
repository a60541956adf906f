using Xunit;

namespace Orchestrator.Testing;

/// <summary>Tells the cleanup of a test whether it must keep logs, and where.</summary>
public static class TestOutcome
{
    public static bool HasFailed => TestContext.Current.TestState?.Result == TestResult.Failed;

    public static string CreateLogDirectory()
    {
        var test = TestContext.Current.TestMethod?.MethodName ?? "fixture";
        var path = Path.Combine(SourceTree.Root, "out/test-results", $"{test}-{DateTime.UtcNow:HHmmss}");
        TestContext.Current.TestOutputHelper?.WriteLine($"the logs are in {path}");
        return Directory.CreateDirectory(path).FullName;
    }
}
