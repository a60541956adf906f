using Orchestrator.Engine;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

public sealed class LocalContextTests
{
    [Fact]
    public async Task A_pull_does_not_ask_for_an_image_that_this_machine_has_built()
    {
        await using var lab = await BuilderLab.OpenAsync();
        await lab.BuildAsync("RUN echo a > /a", null, r => r with
        {
            Names = [ImageReference.Parse("127.0.0.1:1/shop-base")],
        });
        const string file = "FROM base\nRUN cat /a";
        var contexts = new Dictionary<string, string> { ["base"] = "127.0.0.1:1/shop-base" };
        var caller = new TestCaller();
        await lab.BuildFileAsync(
            file, caller, r => r with { Pulls = true, ContextImages = contexts, LocalContexts = ["base"] });
        Assert.Equal("a\n", caller.Output);
        var error = await Assert.ThrowsAsync<BuildException>(
            () => lab.BuildFileAsync(file, null, r => r with { Pulls = true, ContextImages = contexts }));
        Assert.Contains("127.0.0.1:1/shop-base", error.Message, StringComparison.Ordinal);
    }
}
