using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

[Slow(Part.Cluster)]
public sealed class DoctorTests(Lab lab) : LabTest
{
    [Fact]
    public async Task A_cut_port_and_a_narrow_path_between_two_nodes_are_named_with_both_ends()
    {
        try
        {
            (await DropAsync("agent2", $"ip saddr {Lab.Address("agent1")} udp dport 4789")).Succeeded();
            (await DropAsync("agent3", $"ip saddr {Lab.Address("agent2")} ip length > 1400 udp dport 4789")).Succeeded();
            var result = await lab.OrcAsync("doctor", "-o", "json");
            Assert.Equal(1, result.ExitCode);
            var response = JsonNode.Parse(result.Output)!;
            Assert.Equal(Lab.Agents.Concat(Lab.Servers), response["examined"]!.AsArray().Select(h => h!.ToString()));
            var between = response["findings"]!.AsArray().Where(f => Lab.Text(f!, "subject") is "vxlan" or "mtu" or "ports" or "clock" or "agent" or "server").Select(f => f!).ToList();
            Assert.Equal([("agent2", "vxlan"), ("agent3", "mtu")], between.Select(f => (Lab.Text(f, "machine"), Lab.Text(f, "subject"))));
            Assert.Contains(
                "UDP 4789 does not arrive from agent1,", Lab.Text(between[0], "problem"), StringComparison.Ordinal);
            Assert.Contains(
                "from agent2, but large ones (1500 bytes) do not",
                Lab.Text(between[1], "problem"), StringComparison.Ordinal);
        }
        finally
        {
            foreach (var host in new[] { "agent2", "agent3" })
                await lab.ScriptAsync("run", host, "nft", "delete table ip cut");
        }
    }

    private Task<CommandResult> DropAsync(string host, string what) => lab.ScriptAsync(
        "run", host, "nft", $"add table ip cut; add chain ip cut in {{ type filter hook input priority -200; }}; add rule ip cut in {what} drop");
}
