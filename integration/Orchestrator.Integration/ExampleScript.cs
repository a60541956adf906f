using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs a script of integration/examples or integration/recipes, which makes its own lab.</summary>
internal static class ExampleScript
{
    /// <summary>Returns the script's report, which has the time of each step.</summary>
    public static async Task<string> RunAsync(string name, string folder = "examples")
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(45));
        var directory = $"/tmp/orc-example-{Guid.NewGuid():N}"[..24];
        var script = Path.Combine(SourceTree.Root, $"integration/{folder}/{name}.sh");
        var result = await TestCommands.RunAsync(
            "env", [$"ORC_BIN={SourceTree.Programs}", "timeout", "40m", script, directory]);
        var report = result.Succeeded();
        Assert.Contains($"{name}: all steps have passed", report, StringComparison.Ordinal);
        return report;
    }
}
