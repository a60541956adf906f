using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Machine;

/// <summary><c>orc doctor</c> finds problems on a real kernel, and its advice solves them.</summary>
public sealed class DoctorTests(Machine machine) : MachineTest
{
    [Fact]
    public async Task A_forward_drop_is_found_and_mended_by_the_advice()
    {
        Machine.NeedsRoot();
        try
        {
            (await NftAsync("add table inet strict; add chain inet strict passing { type filter hook forward priority 0; policy drop; }")).Succeeded();
            var finding = Assert.Single(await FindingsAsync("firewall", "--machine"));
            Assert.Contains(
                "inet strict passing has a rule that drops", (string)finding["problem"]!, StringComparison.Ordinal);
            var advice = ((string)finding["remedy"]!).Split("; and in")[0];
            (await machine.ScriptAsync("inside", "sh", "-c", advice)).Succeeded();
            Assert.Empty(await FindingsAsync("firewall", "--machine"));
        }
        finally
        {
            await NftAsync("delete table inet strict");
        }
    }

    [Fact]
    public async Task This_kernel_can_do_what_containers_need_and_a_setting_that_somebody_turned_off_is_found()
    {
        Machine.NeedsRoot();
        try
        {
            // The agent enables this setting every few seconds, and may do so before the check.
            IReadOnlyList<JsonNode> findings = [];
            await Wait.UntilAsync("the setting to be found", async () =>
            {
                (await machine.ScriptAsync("inside", "sh", "-c", "echo 0 > /proc/sys/net/ipv4/ip_forward")).Succeeded();
                return (findings = await FindingsAsync("forwarding")).Count > 0;
            });
            Assert.Contains("ip_forward", (string)Assert.Single(findings)["problem"]!, StringComparison.Ordinal);
        }
        finally
        {
            (await machine.ScriptAsync("inside", "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")).Succeeded();
        }
        Assert.Empty(await FindingsAsync("kernel", "--machine"));
    }

    [Fact]
    public async Task Doctor_names_a_container_that_cannot_resolve_names()
    {
        Machine.NeedsRoot();
        (await machine.OrcAsync("run", "-d", "--name", "nameless", Machine.Image, "sleep", "1000")).Succeeded();
        try
        {
            var process = await machine.InspectAsync("nameless", "{{.State.Pid}}");
            string[] removal = ["nsenter", $"--net=/proc/{process}/ns/net", "nft", "delete table ip orchestrator_dns"];
            (await machine.ScriptAsync("inside", removal)).Succeeded();
            var finding = Assert.Single(await FindingsAsync("names"), IsNameless);
            Assert.Contains("orc restart", (string)finding["remedy"]!, StringComparison.Ordinal);
            (await machine.OrcAsync("restart", "-t", "0", "nameless")).Succeeded();
            Assert.DoesNotContain(await FindingsAsync("names"), IsNameless);
        }
        finally
        {
            await machine.RemoveAsync("nameless");
        }

        static bool IsNameless(JsonNode finding) =>
            ((string)finding["problem"]!).Contains("does not answer: nameless;", StringComparison.Ordinal);
    }

    private Task<CommandResult> NftAsync(string commands) => machine.ScriptAsync("inside", "nft", commands);

    private async Task<IReadOnlyList<JsonNode>> FindingsAsync(string subject, params string[] flags)
    {
        var result = await machine.OrcAsync(["doctor", .. flags, "-o", "json"]);
        Assert.True(result.ExitCode is 0 or 1, result.Error);
        return [.. Machine.Json(result.Output)["findings"]!.AsArray().Where(f => ((string)f!["subject"]!).StartsWith(subject, StringComparison.Ordinal)).Select(f => f!)];
    }
}
