using Xunit;

namespace Orchestrator.Integration;

/// <summary>Runs each recipe of the manual with its real program.</summary>
[Slow(Part.Recipes)]
public sealed class RecipeTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("address"), InlineData("balancer"), InlineData("metrics")]
    [InlineData("bots"), InlineData("point-in-time")]
    public async Task A_recipe_works_as_written(string name) =>
        output.WriteLine(await ExampleScript.RunAsync(name, "recipes"));
}
