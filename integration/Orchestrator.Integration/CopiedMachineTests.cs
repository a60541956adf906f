using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Tests a machine that was copied after it had joined, so that it has the identity of the original.</summary>
[Slow(Part.Cluster)]
public sealed class CopiedMachineTests(Lab lab) : LabTest
{
    [Fact]
    public async Task The_copy_is_refused_and_doctor_says_how_it_becomes_a_node_of_its_own()
    {
        var (original, copy) = (IdentityOf("agent1"), IdentityOf("agent3"));
        var before = await AddressAsync("agent1");
        (await lab.ScriptAsync("stop", "agent3")).Succeeded();
        System.IO.Directory.Move(copy, copy + ".aside");
        try
        {
            (await TestCommands.RunAsync("cp", ["-a", original, copy])).Succeeded();
            (await lab.ScriptAsync("start", "agent3")).Succeeded();
            JsonNode? finding = null;
            await Wait.UntilAsync("doctor to name the copy", async () => (finding = await FindingAsync()) is not null);
            Assert.Equal("agent3", Lab.Text(finding!, "machine"));
            Assert.Contains($"remove {copy},", Lab.Text(finding!, "remedy"), StringComparison.Ordinal);
            Assert.Equal(before, await AddressAsync("agent1"));
            Assert.Contains(
                "it has the identity of node agent1",
                await File.ReadAllTextAsync(
                    Path.Combine(lab.Directory, "agent3", "log"), TestContext.Current.CancellationToken),
                StringComparison.Ordinal);
        }
        finally
        {
            await lab.ScriptAsync("stop", "agent3");
            System.IO.Directory.Delete(copy, recursive: true);
            System.IO.Directory.Move(copy + ".aside", copy);
            await lab.ScriptAsync("start", "agent3");
        }
        await Wait.UntilAsync("agent3 to be back", async () => await StatusAsync("agent3") == "NODE_READY");
    }

    private string IdentityOf(string host) => Path.Combine(lab.Directory, host, "data", "agent");

    private async Task<JsonNode?> FindingAsync() =>
        JsonNode.Parse((await lab.OrcAsync("doctor", "-o", "json")).Output)!["findings"]!.AsArray().FirstOrDefault(f => Lab.Text(f!, "subject") == "identity");

    private async Task<JsonNode> NodeAsync(string host) => (await lab.OrcListAsync("node", "ls")).Single(n => Lab.Text(n!, "hostname") == host)!;

    private async Task<string> AddressAsync(string host) => Lab.Text((await NodeAsync(host))["description"]!, "address");

    private async Task<string> StatusAsync(string host) => Lab.Text(await NodeAsync(host), "status");
}
