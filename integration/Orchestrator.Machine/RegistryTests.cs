using Xunit;

namespace Orchestrator.Machine;

/// <summary>Uses <c>orcd registry</c> with Docker, Podman and skopeo.</summary>
public sealed class RegistryTests : MachineTest
{
    [Fact]
    public async Task Docker_Podman_and_skopeo_share_images_and_a_kill_leaves_no_partial_one()
    {
        Machine.NeedsRoot();
        var script = Path.Combine(SourceTree.Root, "integration/registry.sh");
        var output = (await TestCommands.RunAsync(script, [])).Succeeded();
        Assert.Contains("agree", output, StringComparison.Ordinal);
        Assert.Contains("complete after 6 kills", output, StringComparison.Ordinal);
    }
}
