using Xunit;

namespace Orchestrator.Integration;

/// <summary>The directory of a bind mount is treated like a volume, on hosts that share no disk.</summary>
public sealed class BindMountTests(Lab lab) : LabTest
{
    private const string Odd = "/data/$(printf 'caf\\351')";

    private string Data => $"/srv/{Name}/data";

    private string Compose(string more = "") => $$"""
        name: {{Name}}
        x-box: &box {image: "{{Lab.Registry}}/busybox:1", command: [sleep, "9999"], stop_signal: SIGKILL}
        services:
          db: {<<: *box, volumes: ["{{Data}}:/data", "rows:/rows"]{{more}} }
          reader: {<<: *box, volumes: ["{{Data}}:/data:ro"]}
        volumes: {rows: }
        """;

    [Fact]
    [AfterGate]
    public async Task A_directory_moves_with_its_services_and_is_restored()
    {
        (await lab.ApplyAsync(Compose().Replace(", \"rows:/rows\"", ""))).Succeeded();
        await InsideAsync("db", $"echo first >{Odd}");
        var from = await NodeAsync("db");
        var (to, archive) = (Lab.Agents.First(a => a != from), Path.Combine(lab.Laptop, $"{Name}.tar"));
        (await lab.OrcAsync("volume", "snapshot", Data, "-o", archive)).Succeeded();
        await InsideAsync("db", $"echo second >{Odd}");

        (await lab.OrcAsync("volume", "move", Data, to, "--stop")).Succeeded();
        await AwaitFileAsync("second");
        Assert.Equal((to, to), (await NodeAsync("db"), await NodeAsync("reader")));
        (await lab.OrcAsync("volume", "restore", Data, archive, "--stop")).Succeeded();
        await AwaitFileAsync("first");

        await lab.RemoveStackAsync(Name);
        foreach (var node in new[] { from, to })
        {
            (await lab.OrcAsync("volume", "rm", Data, "--node", node)).Succeeded();
            (await lab.ScriptAsync("run", node, "sh", "-c", $"test -s {Data}/caf*")).Succeeded();
        }
    }

    [Fact, DetectsFailures, Slow(Part.Cluster)]
    public async Task The_data_survives_a_stable_identity_and_a_new_join_of_its_machine()
    {
        (await lab.ApplyAsync(Compose())).Succeeded();
        await InsideAsync("db", $"echo first >{Odd}; touch /rows/one");
        (await lab.ApplyAsync(Compose(", x-orc-identity: stable"))).Succeeded();
        var host = await NodeAsync("db");

        (await lab.ScriptAsync("stop", host)).Succeeded();
        await lab.LeaveByForceAsync(host);
        (await lab.OrcAsync("volume", "prune", "--cluster", "--force")).Succeeded();
        (await lab.ScriptAsync("start", host)).Succeeded();

        await AwaitFileAsync("first");
        await InsideAsync("db", "test -e /rows/one");
    }

    [Fact, DetectsFailures, Slow(Part.Cluster)]
    public async Task A_short_cut_restarts_nothing()
    {
        (await lab.ApplyAsync(Compose())).Succeeded();
        await InsideAsync("db", $"echo first >{Odd}; touch /tmp/same");
        var host = await NodeAsync("db");

        (await lab.ScriptAsync("cut", host)).Succeeded();
        await Wait.UntilAsync("the replicas to be lost", async () => (await lab.RunningAsync(Name)).Count == 0);
        (await lab.ScriptAsync("heal", host)).Succeeded();

        await AwaitFileAsync("first");
        await InsideAsync("db", "test -e /tmp/same");
    }

    private async Task InsideAsync(string service, string script) =>
        (await lab.OrcAsync("exec", $"{Name}/{service}", "--", "sh", "-ec", script)).Succeeded();

    private async Task AwaitFileAsync(string content)
    {
        foreach (var service in new[] { "db", "reader" })
            await Wait.UntilAsync($"{service} to read \"{content}\"", async () =>
                (await lab.OrcAsync("exec", $"{Name}/{service}", "sh", "-c", $"cat {Odd}")).Output == content + "\n");
    }

    private async Task<string> NodeAsync(string service) => await lab.HostnameAsync(
        Lab.Text((await lab.RunningAsync(Name)).Single(r => Lab.Text(r, "service") == service), "nodeId"));
}
