using Xunit;

namespace Orchestrator.Integration;

/// <summary>Installs a release from a web server, by its script, by apt, by dnf and by orc.</summary>
[Slow(Part.Release)]
public sealed class InstallTests
{
    [Theory]
    [InlineData("from-release.sh", "the release reaches a stack")]
    [InlineData("from-rpm.sh", "the RPM packages work")]
    public async Task A_minimal_machine_installs_a_release(string name, string success)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(16));
        var directory = $"/tmp/orc-release-{Guid.NewGuid():N}"[..25];
        var script = Path.Combine(SourceTree.Root, "integration", name);
        var result = await TestCommands.RunAsync("timeout", ["900", script, directory]);
        Assert.Contains(success, result.Succeeded(), StringComparison.Ordinal);
    }
}
