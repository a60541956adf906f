using Xunit;

namespace Orchestrator.Integration;

/// <summary>Has a cluster of its own, because its pools must be small.</summary>
[Slow(Part.Cluster)]
public sealed class PreviewPoolTests
{
    private const string Compose = $$"""
        name: shop
        services:
          db: {image: "{{Lab.Registry}}/busybox:1", command: sleep 1d, stop_signal: SIGKILL, volumes: ["data:/data"]}
        volumes: {data: {x-orc-standby: true} }
        """;

    [Fact]
    public async Task A_preview_that_fills_the_pool_is_removed_and_the_standby_goes_on()
    {
        Lab.NeedsRoot();
        await using var lab = new Lab { ServerCount = 1, WorkerCount = 2 };
        await lab.InitializeAsync();
        foreach (var agent in Lab.Agents[..2])
        {
            (await lab.ScriptAsync("stop", agent)).Succeeded();
            (await lab.ScriptAsync("start", agent, "--pool-size", "512M")).Succeeded();
        }
        (await lab.ApplyAsync(Compose)).Succeeded();
        (await lab.OrcAsync("stack", "allow", "shop", "preview:data")).Succeeded();
        (await lab.ApplyAsync(Compose, "--preview", "full")).Succeeded();

        await lab.OrcAsync("exec", "shop.full/db", "--", "sh", "-c", "head -c 600m /dev/urandom >/data/big; sync");

        await Wait.UntilAsync(async () => (await lab.OrcListAsync("preview", "ls")).Count == 0);
        (await lab.OrcAsync("exec", "shop/db", "--", "sh", "-c", "echo new >/data/row")).Succeeded();
        var written = DateTime.UtcNow;
        await Wait.UntilAsync("a copy with the new row", async () =>
            (DateTime.UtcNow - written).TotalMilliseconds > await ReadLagAsync(lab), TimeSpan.FromMinutes(2));
    }

    private static async Task<long> ReadLagAsync(Lab lab) =>
        long.TryParse($"{(await lab.OrcListAsync("volume", "ls")).Single()!["standby"]?["lagMs"]}", out var ms)
            ? ms : long.MaxValue;
}
