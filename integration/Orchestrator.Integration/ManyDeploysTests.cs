using Xunit;

namespace Orchestrator.Integration;

[Slow(Part.Cluster)]
public sealed class ManyDeploysTests
{
    private const int Deploys = 200, Port = 8080;

    // Each image takes twice the size of its bundle, as a blob and unpacked.
    private const int BundleBytes = 2 << 20, DiskBytes = 30 * 2 * BundleBytes;

    [Fact(Timeout = 1_800_000)]
    public async Task Deploys_do_not_fill_small_disks_and_all_kept_versions_survive_their_builder()
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(25));
        await using var lab = new Lab { ServerCount = 1, Timers = Lab.ShippedTimers };
        await lab.CreateAsync().WaitAsync(TestContext.Current.CancellationToken);
        foreach (var agent in Lab.Agents)
            await ShrinkDiskAsync(lab, agent);
        var project = new BuiltProject(lab);
        await project.WriteAsync("shop", Port);
        var bundle = new byte[BundleBytes];
        for (var version = 1; version <= Deploys; version++)
        {
            new Random(version).NextBytes(bundle);
            await File.WriteAllBytesAsync($"{project.Directory}/bundle", bundle, TestContext.Current.CancellationToken);
            (await project.DeployAsync($"{version}")).Succeeded();
        }
        var kept = (await lab.OrcListAsync("rollout", "history", "shop/web"))
            .Select(v => Lab.Text(v!, "version")).ToList();

        (await lab.ScriptAsync("power-off", "agent1")).Succeeded();

        Assert.True(kept.Count >= 10, string.Join(' ', kept));
        await Wait.UntilAsync(
            "the last version", async () => await lab.GetAsync("agent2", Port, "version") == $"{Deploys}");
        foreach (var version in kept.Where(v => v != $"{Deploys}").Order(StringComparer.Ordinal))
        {
            (await lab.OrcAsync("rollout", "undo", "shop/web", "--to", version, "--wait")).Succeeded();
            Assert.Equal(version, await lab.GetAsync("agent2", Port, "version"));
        }
    }

    private static async Task ShrinkDiskAsync(Lab lab, string agent)
    {
        (await lab.ScriptAsync("stop", agent)).Succeeded();
        var script = $"cd {lab.Directory}/{agent} && mv data old && mkdir data "
            + $"&& mount -t tmpfs -o size={DiskBytes} disk data && cp -a old/. data";
        (await lab.ScriptAsync("run", agent, "sh", "-c", script)).Succeeded();
        (await lab.ScriptAsync("start", agent)).Succeeded();
        await Wait.UntilAsync("the agent", async () => (await lab.OrcOnAsync(agent, "images")).ExitCode == 0);
    }
}
