using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs the programs for arm64 on an emulated machine, with both sizes of a page.</summary>
[Slow(Part.Arm)]
public sealed class Arm64Tests
{
    [Theory]
    [InlineData("4k")]
    [InlineData("16k")]
    public async Task The_runtime_passes_its_conformance_tests(string page) =>
        Assert.Matches(@"Total: \d{3}, Errors: 0, Failed: 0,", await RunAsync("arm64-runtime.sh", page));

    [Theory]
    [InlineData("4k")]
    [InlineData("16k")]
    public async Task A_mixed_cluster_builds_and_serves_a_stack_and_is_upgraded(string page) => Assert.Contains(
        "the mixed cluster works", await RunAsync("arm64-cluster.sh", page), StringComparison.Ordinal);

    private static async Task<string> RunAsync(string name, string page)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(41));
        var directory = $"/tmp/orc-arm64-{Guid.NewGuid():N}"[..26];
        var script = Path.Combine(SourceTree.Root, "integration", name);
        return (await TestCommands.RunAsync("timeout", ["2400", script, directory, page])).Succeeded();
    }
}
