using Xunit;

namespace Orchestrator.Tests.DockerApi;

/// <summary>A slow test checks the same tables against the real Docker Engine.</summary>
[AfterGate]
public sealed class RefusalTests
{
    public static TheoryData<string> Tables { get; } = [.. RefusalTable.OfOneMachine];

    [Theory, MemberData(nameof(Tables))]
    public async Task Each_refusal_has_Dockers_status_and_first_words(string table)
    {
        await using var lab = await DockerLab.OpenAsync();

        var differences = await new RefusalTable(lab.Root, isDocker: false).FindDifferencesAsync(table);

        foreach (var container in (await lab.DoAsync("GET /containers/json")).AsArray())
            await lab.DoAsync($"DELETE /containers/{container!["Id"]}?force=1");
        Assert.True(differences is [], string.Join('\n', differences));
    }
}
