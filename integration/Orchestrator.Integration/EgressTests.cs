using System.Diagnostics;
using Xunit;

namespace Orchestrator.Integration;

/// <summary>The lab's client is the outside. Its name server also accepts connections on port 8000.</summary>
[Slow(Part.Cluster)]
public sealed class EgressTests : IAsyncLifetime
{
    private const string Named = "10.99.0.201", Listed = "10.99.0.202", Unlisted = "10.99.0.203";
    private const string Host = "agent1", Node = "10.99.0.11", Metrics = $"{Node}:9465";

    private const string Stack = $$"""
        name: shop
        services:
          job:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "nc -w 9 {{Unlisted}} 8000 -e true >/index.html 2>&1; exec httpd -f -p 8000"]
            ports: ["8080:8000"]
            x-orc-egress: &list ["api.outside.test:8000", {{Listed}}]
            x-orc-isolation: user
          side:
            image: {{Lab.Registry}}/busybox:1
            command: [sleep, infinity]
            network_mode: service:job
            x-orc-egress: *list
            x-orc-isolation: user
          free:
            image: {{Lab.Registry}}/busybox:1
            command: [httpd, -f, -p, "8000"]
        """;

    private readonly Lab _lab = new Lab { ServerCount = 1, WorkerCount = 1 };
    private Process? _outside;

    public ValueTask InitializeAsync() => _lab.InitializeAsync();

    public ValueTask DisposeAsync()
    {
        _outside?.Kill(entireProcessTree: true);
        _outside?.Dispose();
        return _lab.DisposeAsync();
    }

    [Fact]
    public async Task A_replica_reaches_only_its_list_whatever_happens_to_its_node()
    {
        Lab.NeedsRoot();
        await StartOutsideAsync();
        (await _lab.ApplyAsync(Stack)).Succeeded();
        await AssertFirstCallWasRefusedAsync();
        Assert.Equal("", await CallAsync("free", await ResolveAsync("free", "other.outside.test")));
        Assert.Equal("", await CallAsync("job", await ResolveAsync("job", "free")));
        Assert.Contains("Connection refused", await CallAsync("side", Named), StringComparison.Ordinal);
        Assert.Equal(Named, await ResolveAsync("side", "api.outside.test"));
        await AssertLimitedAsync();

        await _lab.AllowSlowRestartsAsync();
        (await _lab.ScriptAsync("kill", Host)).Succeeded();
        (await _lab.ScriptAsync("start", Host, "--metrics", Metrics)).Succeeded();
        await AssertLimitedAsync();
        await Wait.UntilAsync(async () => (await _lab.GetAsync(Host, 9465, "metrics") ?? "")
            .Contains("egress_refused_packets_total{service=\"shop/job\"} 2", StringComparison.Ordinal));
        await Wait.UntilAsync(async () => (await _lab.OrcAsync("service", "ls")).Error
            .Contains("refused egress: packets 2, DNS questions 1", StringComparison.Ordinal));
        _lab.Report((await _lab.OrcAsync("service", "ls")).Error);

        (await _lab.ScriptAsync("run", Host, "nft", "flush ruleset")).Succeeded();
        await AssertLimitedAsync();

        (await _lab.ScriptAsync("reset", Host)).Succeeded();
        (await _lab.ScriptAsync("start", Host)).Succeeded();
        await AssertFirstCallWasRefusedAsync();
    }

    private async Task AssertFirstCallWasRefusedAsync()
    {
        await Wait.UntilAsync(async () => await _lab.GetAsync(Host, 8080) is not null);
        Assert.Contains("Connection refused", await _lab.GetAsync(Host, 8080), StringComparison.Ordinal);
    }

    private async Task AssertLimitedAsync()
    {
        await Wait.UntilNoErrorAsync("a connection to the listed address", () => CallAsync("job", Listed));
        Assert.Equal("", await CallAsync("job", Named));
        Assert.Equal("", await ResolveAsync("job", "other.outside.test"));
        await AssertRefusedAsync(Unlisted);
        await AssertRefusedAsync(Node, "8080");
    }

    private async Task AssertRefusedAsync(string address, string port = "8000") =>
        Assert.Contains("Connection refused", await CallAsync("job", address, port), StringComparison.Ordinal);

    // Returns the error, which is empty after a connection.
    private async Task<string> CallAsync(string service, string address, string port = "8000")
    {
        var result = await _lab.OrcAsync("exec", $"shop/{service}.1", "nc", "-w", "9", address, port, "-e", "true");
        return result.ExitCode == 0 ? "" : $"{result.ExitCode}: {result.Error}";
    }

    private async Task<string> ResolveAsync(string service, string name) => (await _lab.OrcAsync(
        "exec", $"shop/{service}.1", "sh", "-c", $"nslookup -type=a {name} | sed -n 's/^Address: //p'"))
        .Succeeded().Trim();

    private async Task StartOutsideAsync()
    {
        foreach (var address in new[] { Named, Listed, Unlisted })
            (await _lab.ScriptAsync("run", "client", "ip", "address", "add", address, "dev", "sw")).Succeeded();
        var files = Directory.CreateDirectory(Path.Combine(_lab.Directory, "knot")).FullName;
        File.WriteAllLines(
            Path.Combine(files, "outside.test.zone"),
            ["@ 5 SOA ns ops 1 60 60 60 5", "api 5 CNAME cdn", $"cdn 5 A {Named}", $"other 5 A {Unlisted}"]);
        File.WriteAllText(Path.Combine(files, "knot.conf"), $"""
            server:
              listen: [10.99.0.254@53, 0.0.0.0@8000]
              rundir: {files}
            database:
              storage: {files}
            zone:
              - domain: outside.test
                storage: {files}

            """);
        _outside = TestCommands.Start(
            Lab.Script, ["run", _lab.Directory, "client", "knotd", "-c", Path.Combine(files, "knot.conf")]);
        await Wait.UntilAsync(() => File.Exists(Path.Combine(files, "knot.sock")));
    }
}
