using Xunit;

namespace Orchestrator.Integration;

[Slow(Part.Cluster)]
public sealed class ManyDeploysTests : IAsyncDisposable
{
    private const int Deploys = 200, Port = 8080;

    // Each image takes twice the size of its bundle, as a blob and unpacked.
    private const int BundleBytes = 2 << 20, DiskBytes = 30 * 2 * BundleBytes;

    private readonly Lab _lab = new() { ServerCount = 1 };

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact(Timeout = 1_800_000)]
    public async Task Deploys_do_not_fill_small_disks_and_all_kept_versions_survive_their_builder()
    {
        Lab.NeedsRoot();
        TestCommands.SetLimit(TimeSpan.FromMinutes(25));
        await _lab.CreateAsync().WaitAsync(TestContext.Current.CancellationToken);
        foreach (var agent in Lab.Agents)
            await ShrinkDiskAsync(agent);
        var project = new BuiltProject(_lab);
        await project.WriteAsync("shop", Port);
        var bundle = new byte[BundleBytes];
        for (var version = 1; version <= Deploys; version++)
        {
            new Random(version).NextBytes(bundle);
            await File.WriteAllBytesAsync($"{project.Directory}/bundle", bundle, TestContext.Current.CancellationToken);
            (await project.DeployAsync($"{version}")).Succeeded();
        }
        var kept = (await _lab.OrcListAsync("rollout", "history", "shop/web"))
            .Select(v => Lab.Text(v!, "version")).ToList();

        (await _lab.ScriptAsync("power-off", "agent1")).Succeeded();

        Assert.True(kept.Count >= 10, string.Join(' ', kept));
        await Wait.UntilAsync(
            "the last version", async () => await _lab.GetAsync("agent2", Port, "version") == $"{Deploys}");
        foreach (var version in kept.Where(v => v != $"{Deploys}").Order(StringComparer.Ordinal))
        {
            (await _lab.OrcAsync("rollout", "undo", "shop/web", "--to", version, "--wait")).Succeeded();
            Assert.Equal(version, await _lab.GetAsync("agent2", Port, "version"));
        }
    }

    private async Task ShrinkDiskAsync(string agent)
    {
        (await _lab.ScriptAsync("stop", agent)).Succeeded();
        var script = $"cd {_lab.Directory}/{agent} && mv data old && mkdir data "
            + $"&& mount -t tmpfs -o size={DiskBytes} disk data && cp -a old/. data";
        (await _lab.ScriptAsync("run", agent, "sh", "-c", script)).Succeeded();
        (await _lab.ScriptAsync("start", agent)).Succeeded();
        await Wait.UntilAsync("the agent", async () => (await _lab.OrcOnAsync(agent, "images")).ExitCode == 0);
    }
}
