using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class ContainerFreezingTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_frozen_container_writes_nothing_until_it_is_thawed()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("while true; do echo x; sleep 0.01; done"));
        await EngineLab.SaysAsync(container, "x");
        await lab.Engine.FreezeAsync(container);
        Assert.Equal((true, true), (container.IsFrozen, lab.Engine.StandsStill(container)));
        var written = new FileInfo(container.LogPath).Length;
        await Task.Delay(100, TestContext.Current.CancellationToken);
        // Output from before the freeze may reach the log a little later.
        Assert.InRange(new FileInfo(container.LogPath).Length, written, written + 1000);

        lab.Engine.Thaw(container);
        Assert.Equal((false, false), (container.IsFrozen, lab.Engine.StandsStill(container)));
        await Wait.UntilAsync(() => new FileInfo(container.LogPath).Length > written + 1000);
    }

    /// <summary>With cgroup version 1, a frozen process does not even react to SIGKILL, so the engine must thaw
    /// it.</summary>
    [Fact]
    public async Task Frozen_containers_can_be_removed()
    {
        await using var lab = await EngineLab.OpenAsync();
        var first = await lab.StartAsync(lab.Shell("sleep 1000"));
        var second = await lab.StartAsync(lab.Shell("sleep 1000"));
        await Task.WhenAll(lab.Engine.FreezeAsync(first), lab.Engine.FreezeAsync(second));
        await lab.Engine.RemoveAsync(first).WaitAsync(s_patience, TestContext.Current.CancellationToken);
        await lab.Engine.RemoveAllAsync(s_patience).WaitAsync(s_patience, TestContext.Current.CancellationToken);
        Assert.Empty(lab.Engine.Containers);
    }
}
