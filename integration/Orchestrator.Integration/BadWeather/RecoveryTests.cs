using System.Globalization;
using Xunit;

namespace Orchestrator.Integration.BadWeather;

/// <summary>After a failure, builds and statistics go on, and crowded replicas spread out again.</summary>
[Slow(Part.Weather)]
public sealed class RecoveryTests
{
    private const int Port = 8143, FileBytes = 4_000_000;

    private static readonly string s_web = $$"""
        name: shop
        services:
          web:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, -c, "mkdir /w; hostname >/w/index.html; exec httpd -f -p 80 -h /w"]
            healthcheck: {test: [CMD, wget, -qO-, "http://127.0.0.1/"], interval: 1s}
            init: true
            ports: ["{{Port}}:80"]
            deploy: {replicas: 3}
        """;

    [Fact]
    public async Task Crowded_replicas_spread_out_without_a_failed_request()
    {
        await using var lab = await StartAsync(servers: 1, workers: 3);
        (await lab.OrcAsync("cluster", "set", "rebalance-after=5s")).Succeeded();
        (await lab.ApplyAsync(s_web)).Succeeded();
        (await lab.ScriptAsync("power-off", "agent3")).Succeeded();
        await Wait.UntilAsync(async () => await SpreadAsync(lab) is [1, 2]);
        var requests = await RequestLoop.StartAsync(lab, Lab.Url("agent1", Port));

        (await lab.ScriptAsync("heal", "agent3")).Succeeded();
        (await lab.ScriptAsync("start", "agent3")).Succeeded();

        await Wait.UntilAsync(async () => await SpreadAsync(lab) is [1, 1, 1]);
        await requests.AssertNoneFailedAsync();
    }

    [Fact]
    public async Task A_build_does_not_send_its_file_again_after_a_restart_of_the_server()
    {
        await using var lab = await StartAsync(servers: 1, workers: 1);
        var file = new byte[FileBytes];
        new Random(1).NextBytes(file);
        await File.WriteAllBytesAsync(Path.Combine(lab.Laptop, "app"), file, TestContext.Current.CancellationToken);
        File.WriteAllText(Path.Combine(lab.Laptop, "Dockerfile"), $"FROM {Lab.Registry}/busybox:1\nCOPY app /app\n");
        (await lab.ScriptAsync("link", "server1", "rtt=40", "down=2000")).Succeeded();
        var applying = lab.ApplyAsync("{name: shop, services: {web: {build: ., command: [sleep, '9999']}}}");
        await Wait.UntilAsync(async () => await ReceivedBytesAsync(lab) > FileBytes * 3 / 4);

        (await lab.ScriptAsync("kill", "server1")).Succeeded();
        (await lab.ScriptAsync("start", "server1")).Succeeded();

        var applied = await applying;
        applied.Succeeded();
        Assert.Contains("trying again", applied.Error, StringComparison.Ordinal);
        Assert.InRange(await ReceivedBytesAsync(lab), FileBytes, FileBytes * 3 / 2);
    }

    [Fact]
    public async Task Statistics_go_on_after_the_leader_has_lost_its_power()
    {
        await using var lab = await StartAsync(servers: 3, workers: 1);
        (await lab.ApplyAsync(s_web)).Succeeded();
        var output = Path.Combine(lab.Laptop, "stats");
        int Rows() => File.Exists(output) ? File.ReadLines(output).Count(line => line.Contains("web.1")) : 0;
        var watching = lab.ScriptAsync(
            "run", "laptop", "sh", "-c", "echo $$ >pid; exec $0 stats shop/web >stats", Lab.Program("orc"));
        await Wait.UntilAsync(() => Rows() > 0);

        (await lab.ScriptAsync("power-off", await lab.LeaderAsync())).Succeeded();

        var before = Rows();
        await Wait.UntilAsync(() => Rows() > before + 3 || watching.IsCompleted);
        Assert.False(watching.IsCompleted, watching.IsCompleted ? (await watching).Error : "");
        (await lab.ScriptAsync("run", "laptop", "sh", "-c", "kill $(cat pid)")).Succeeded();
        await watching;
    }

    private static async Task<Lab> StartAsync(int servers, int workers)
    {
        Lab.NeedsRoot();
        var lab = new Lab { ServerCount = servers, WorkerCount = workers };
        await lab.InitializeAsync();
        return lab;
    }

    /// <summary>Returns the number of running replicas on each node that has some, from the smallest.</summary>
    private static async Task<int[]> SpreadAsync(Lab lab) =>
        [.. (await lab.RunningAsync("shop")).CountBy(r => Lab.Text(r, "nodeId")).Select(node => node.Value).Order()];

    private static async Task<long> ReceivedBytesAsync(Lab lab)
    {
        var counted = await lab.ScriptAsync("run", "server1", "awk", "/eth0:/ { print $2 }", "/proc/net/dev");
        return long.Parse(counted.Succeeded(), CultureInfo.InvariantCulture);
    }
}
