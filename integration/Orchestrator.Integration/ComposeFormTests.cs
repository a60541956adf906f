using Xunit;

namespace Orchestrator.Integration;

/// <summary>Types the usual forms of <c>docker compose</c>. The real Compose must pass the same checks, so it is their
/// oracle.</summary>
public sealed class ComposeFormTests
{
    [Fact, Slow(Part.Cluster)]
    public Task Each_form_is_right_on_a_cluster() => CheckAsync("orc compose");

    [Fact, Slow(Part.Peers)]
    public Task Each_form_is_right_with_Docker_Compose() => CheckAsync("docker compose");

    private static async Task CheckAsync(string words)
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(40));
        var script = Path.Combine(SourceTree.Root, "integration/compose/forms.sh");
        var result = await TestCommands.RunAsync(
            "env", [$"ORC_BIN={SourceTree.Programs}", $"COMPOSE={words}", script]);

        Assert.Contains("right  forms: 51 of 51", result.Succeeded(), StringComparison.Ordinal);
    }
}
