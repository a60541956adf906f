using Orchestrator.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class FrozenContainersTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_end_of_the_engine_ends_the_pause_of_a_copy_and_no_other()
    {
        await using var lab = await EngineLab.OpenAsync();
        var (paused, copied) = (await StartAsync(lab), await StartAsync(lab));
        using (var earlier = NewPause(lab))
            await earlier.FreezeAsync([paused], Stop);
        await lab.Engine.FreezeAsync(paused);
        await NewPause(lab).FreezeAsync([paused, copied], Stop);

        lab.Engine.Dispose();

        try
        {
            await Wait.UntilAsync(() => !lab.Engine.StandsStill(copied));
            Assert.True(lab.Engine.StandsStill(paused));
        }
        finally
        {
            lab.Engine.Thaw(paused);
            await lab.ReopenAsync();
        }
    }

    [Fact]
    public async Task A_pause_ends_at_its_limit_while_the_engine_does_nothing()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await StartAsync(lab);
        using var pause = NewPause(lab, limitMs: 500);

        await pause.FreezeAsync([container], Stop);

        await Wait.UntilAsync(() => !lab.Engine.StandsStill(container));
        Assert.False(pause.StandsStill(container));
    }

    [Fact]
    public async Task A_pause_that_has_ended_early_does_not_count_although_another_one_has_begun()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await StartAsync(lab);
        using FrozenContainers first = NewPause(lab), second = NewPause(lab);
        await first.FreezeAsync([container], Stop);

        lab.Engine.CgroupOf(container).Thaw();
        await second.FreezeAsync([container], Stop);

        Assert.Equal((false, true), (first.StandsStill(container), second.StandsStill(container)));
    }

    private static Task<Container> StartAsync(EngineLab lab) => lab.StartAsync(lab.Shell("exec sleep 600"));

    private static FrozenContainers NewPause(EngineLab lab, long limitMs = 600_000) =>
        new FrozenContainers(lab.Engine, lab.Engine.Volumes.NewFreezeRecord()) { LimitMs = limitMs, IsBrief = true };
}
