using Xunit;

namespace Orchestrator.Integration;

/// <summary>Takes each example in manifests/ that keeps data through its life, with the real application.</summary>
[Slow(Part.Examples)]
public sealed class ExampleLifeTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("blog"), InlineData("database"), InlineData("hits"), InlineData("monitoring")]
    public async Task An_example_keeps_its_content_through_updates_failures_and_a_restore(string name) =>
        output.WriteLine(await ExampleScript.RunAsync(name));

    [Fact]
    public async Task The_recipes_of_the_first_month_work() =>
        output.WriteLine(await ExampleScript.RunAsync("first-month"));
}
