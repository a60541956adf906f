using Xunit;

namespace Orchestrator.Integration;

/// <summary>Sets up machines with systemd and sshd from a laptop.</summary>
[Slow(Part.Release)]
public sealed class SetupTests
{
    [Fact]
    public async Task Three_commands_make_a_cluster_of_new_machines_and_a_fourth_deploys_a_project()
    {
        Lab.NeedsRoot();
        var directory = $"/tmp/orc-machines-{Guid.NewGuid():N}"[..26];
        var script = Path.Combine(SourceTree.Root, "integration/machines.sh");
        var result = await TestCommands.RunAsync("timeout", ["450", script, directory]);
        Assert.Contains("all machines are set up", result.Succeeded(), StringComparison.Ordinal);
    }
}
