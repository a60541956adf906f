using Xunit;

namespace Orchestrator.Integration;

/// <summary>Installs, loses and restores a cluster as the manual says.</summary>
[Slow(Part.Manual)]
public sealed class OperateTests
{
    [Fact]
    public async Task The_pages_for_operators_work_command_by_command()
    {
        Lab.NeedsRoot();
        var directory = $"/tmp/orc-operate-{Guid.NewGuid():N}"[..24];
        var script = Path.Combine(SourceTree.Root, "integration/operate.sh");
        var result = await TestCommands.RunAsync("timeout", ["240", script, directory]);
        Assert.Contains("all examples work", result.Succeeded(), StringComparison.Ordinal);
    }
}
