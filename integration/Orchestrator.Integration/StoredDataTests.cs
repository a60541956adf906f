using Xunit;

namespace Orchestrator.Integration;

/// <summary>Starts this version on the checked-in data directories of earlier releases.</summary>
public sealed class StoredDataTests : IAsyncDisposable
{
    private readonly Lab _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public Task The_data_of_the_last_release_opens_whole() => CheckAsync("stored-data.sh", "0.7.0");

    [Theory, AfterGate]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.6.0")]
    public Task A_service_of_a_release_returns_with_its_image_volume_secret_and_history(string release) =>
        CheckAsync("stored-data.sh", release);

    [Fact, AfterGate]
    public Task Three_servers_with_the_entries_of_three_releases_reach_one_state_and_stay_members() =>
        CheckAsync("stored-servers.sh");

    private async Task CheckAsync(string name, params string[] arguments)
    {
        Lab.NeedsRoot();
        var script = Path.Combine(SourceTree.Root, "integration", name);
        var result = await TestCommands.RunAsync(script, ["check", .. arguments, _lab.Directory]);
        Assert.EndsWith("the data is whole\n", result.Succeeded(), StringComparison.Ordinal);
    }
}
