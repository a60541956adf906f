using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class DebianRegistryTests
{
    // On a busy machine, all requests of a test can complete at once, so that the test never changes its thread.
    [Fact]
    public async Task The_thread_that_has_started_a_registry_can_stop_it()
    {
        var registry = await DebianRegistry.StartAsync();
        registry.Dispose();
        Assert.False(Directory.Exists(registry.Directory.FullName));
    }
}
