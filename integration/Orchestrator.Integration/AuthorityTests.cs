using System.Text.Json.Nodes;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>Replaces the CA of a cluster while it answers requests.</summary>
[Slow(Part.Cluster)]
public sealed class AuthorityTests : IAsyncLifetime
{
    private const int Port = 8142;

    private readonly Lab _lab = new();

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task A_rotation_loses_no_request_restarts_no_container_and_ends_the_old_CA()
    {
        Lab.NeedsRoot();
        var (alice, bob) = (await ContextAsync("alice"), await ContextAsync("bob"));
        var oldAuthority = await SaveAuthorityAsync("old.pem");
        (await _lab.ApplyAsync(Stack)).Succeeded();
        var before = await StartedAsync();
        var requests = await RequestLoop.StartAsync(_lab, Lab.Url("agent1", Port) + "passwd");

        await RotateWithoutAgent3Async();
        (await _lab.OrcAsync("--context", alice, "cluster", "context", "refresh")).Succeeded();
        (await _lab.OrcAsync("--context", bob, "node", "ls")).Succeeded();
        var both = await SaveAuthorityAsync("both.pem");
        Assert.Contains("administrator bob", (await _lab.OrcAsync("cluster", "ca", "finish")).Error);
        (await _lab.OrcAsync("cluster", "ca", "finish", "--force")).Succeeded();

        (await _lab.OrcAsync("--context", alice, "node", "ls")).Succeeded();
        Assert.Contains("missed a rotation of the CA", (await _lab.OrcAsync("--context", bob, "node", "ls")).Error);
        Assert.True(await IsRegistryTrustedAsync(both));
        Assert.False(await IsRegistryTrustedAsync(oldAuthority));
        (await _lab.OrcAsync("exec", "web/web.1", "true")).Succeeded();
        await RestartProgramsAsync();
        await requests.AssertNoneFailedAsync();
        Assert.Equal(before, await StartedAsync());
    }

    private static string Stack => $$"""
        name: web
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: ["httpd", "-f", "-p", "8000", "-h", "/etc"]
            ports: ["{{Port}}:8000"]
            deploy: {replicas: 4, placement: {constraints: [node.hostname != agent3]} }
        """;

    // The node is away when the rotation begins, returns to get the new CA, and is away again when the rotation ends.
    private async Task RotateWithoutAgent3Async()
    {
        await StopAgent3Async();
        Assert.Contains("node agent3", (await _lab.OrcAsync("cluster", "ca", "rotate")).Succeeded());
        Assert.Contains("node agent3", (await _lab.OrcAsync("cluster", "ca", "finish")).Error);
        Assert.Contains("orc cluster ca finish", (await _lab.OrcAsync("doctor")).Output);
        (await _lab.ScriptAsync("restart", "agent3")).Succeeded();
        await AwaitNodesFollowAsync();
        await StopAgent3Async();
    }

    private async Task RestartProgramsAsync()
    {
        foreach (var host in new[] { "agent3", "server3" })
            (await _lab.ScriptAsync("restart", host)).Succeeded();
        await AwaitNodesFollowAsync();
    }

    private async Task StopAgent3Async()
    {
        (await _lab.ScriptAsync("stop", "agent3")).Succeeded();
        await Wait.UntilAsync("the node to be down", async () =>
            (await _lab.OrcListAsync("node", "ls")).Any(n => Lab.Text(n!, "status") == "NODE_DOWN"));
    }

    private Task<TimeSpan> AwaitNodesFollowAsync() => Wait.UntilAsync("all machines to follow", async () =>
    {
        var status = await _lab.OrcAsync("cluster", "ca", "status", "-o", "json");
        return status.ExitCode == 0 && JsonNode.Parse(status.Output)!["behind"]!.AsArray()
            .All(holder => Lab.Text(holder!, "kind") == "CREDENTIAL_ADMIN");
    });

    private async Task<string> ContextAsync(string name)
    {
        var path = Path.Combine(_lab.Laptop, $"{name}.json");
        (await _lab.OrcAsync("cluster", "context", "create", name, "--out", path)).Succeeded();
        return path;
    }

    private async Task<string> SaveAuthorityAsync(string name)
    {
        var path = Path.Combine(_lab.Laptop, name);
        await File.WriteAllTextAsync(path, (await _lab.OrcAsync("registry", "ca")).Succeeded());
        return path;
    }

    private async Task<bool> IsRegistryTrustedAsync(string authority) => (await _lab.ScriptAsync(
        "run", "client", "curl", "-s", "--max-time", "20", "--cacert", authority,
        $"https://{Lab.Address("agent1")}:4602/v2/")).ExitCode == 0;

    private async Task<HashSet<(string, string)>> StartedAsync() =>
        [.. (await _lab.RunningAsync("web")).Select(r => (Lab.Text(r, "id"), Lab.Text(r["observed"]!, "startedMs")))];
}
