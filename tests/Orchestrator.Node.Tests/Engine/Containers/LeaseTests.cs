using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>The keeper kills a container whose lease has expired, even if no engine runs.</summary>
[AfterGate]
public sealed class LeaseTests
{
    private const int LeaseMs = 1500, PatienceMs = 30_000;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_container_whose_lease_is_not_renewed_is_killed_also_when_its_engine_is_dead()
    {
        await using var lab = await EngineLab.OpenAsync();
        var free = await lab.StartAsync(lab.Shell("sleep 1000"));
        var leased = await StartAsync(lab);
        for (var renewed = 0; renewed < 10; renewed++)
        {
            await Task.Delay(LeaseMs / 5, Stop);
            lab.Engine.Renew(BootClock.NowMs);
        }
        Assert.Equal(ContainerState.Running, leased.State);
        using var process = Processes.OpenPidFd(leased.Record.Process!.Pid);
        lab.Engine.Dispose();
        var hasEnded = Processes.WaitForExit(process, PatienceMs);
        var engine = await lab.ReopenAsync();
        Assert.True(hasEnded);
        Assert.Equal(137, (await engine.Find(leased.Id)!.Ended.WaitAsync(Stop)).ExitCode);
        Assert.Equal(ContainerState.Running, engine.Find(free.Id)!.State);
    }

    [Fact]
    public async Task The_renewal_of_one_lease_keeps_no_other_container_running()
    {
        await using var lab = await EngineLab.OpenAsync();
        var (renewed, other) = (await StartAsync(lab, 2 * LeaseMs), await StartAsync(lab, 3 * LeaseMs));

        await Wait.UntilAsync(() =>
        {
            lab.Engine.Renew(renewed.Id, BootClock.NowMs);
            lab.Engine.Renew("unknown", BootClock.NowMs);
            return other.Ended.IsCompleted;
        });

        Assert.Equal(ContainerState.Running, renewed.State);
        Assert.Equal(137, (await renewed.Ended.WaitAsync(TimeSpan.FromMilliseconds(PatienceMs), Stop)).ExitCode);
    }

    [Fact]
    public async Task The_keeper_sends_the_stop_signal_before_the_lease_ends_when_no_engine_is_there()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = lab.Engine.Create(lab.Shell("trap 'exit 7' TERM; echo ready; while :; do sleep 0.05; done"));
        await lab.Engine.StartAsync(container, new ContainerLease(20 * LeaseMs, BootClock.NowMs, 20 * LeaseMs - 1));
        await Wait.UntilAsync(() => new FileInfo(container.LogPath) is { Exists: true, Length: > 0 });
        Assert.Equal(ContainerState.Running, container.State);
        using var process = Processes.OpenPidFd(container.Record.Process!.Pid);
        lab.Engine.Dispose();
        var hasEnded = Processes.WaitForExit(process, PatienceMs / 2);
        var engine = await lab.ReopenAsync();
        Assert.True(hasEnded);
        Assert.Equal(7, (await engine.Find(container.Id)!.Ended.WaitAsync(Stop)).ExitCode);
    }

    [Fact]
    public async Task A_lease_that_has_run_out_starts_nothing_and_is_not_renewed()
    {
        await using var lab = await EngineLab.OpenAsync();
        var late = lab.Engine.Create(lab.Shell("sleep 1000"));
        var error = await Assert.ThrowsAsync<ContainerException>(() => lab.Engine.StartAsync(late, new ContainerLease(LeaseMs, BootClock.NowMs - LeaseMs)));
        Assert.Contains("has not reached the cluster", error.Message, StringComparison.Ordinal);
        var leased = await StartAsync(lab);
        using (var keeper = Processes.OpenPidFd(lab.Engine.KeeperPid))
        {
            // The keeper is stopped, as on a sleeping machine. When it continues, the lease has expired although a
            // renewal has arrived.
            Processes.Signal(keeper, Signals.Stop);
            await Task.Delay(LeaseMs + 200, Stop);
            lab.Engine.Renew(BootClock.NowMs);
            Processes.Signal(keeper, Signals.Continue);
        }
        Assert.Equal(137, (await leased.Ended.WaitAsync(TimeSpan.FromMilliseconds(PatienceMs), Stop)).ExitCode);
    }

    [Fact]
    public async Task An_upgraded_keeper_and_the_successor_of_a_killed_one_hold_containers_to_their_leases()
    {
        await using var lab = await EngineLab.OpenAsync();
        var (first, second) = (await StartAsync(lab), await StartAsync(lab, 20 * LeaseMs));
        var keeper = lab.Engine.KeeperPid;
        var program = ProcessImage.Identity($"/proc/{keeper}/exe");
        lab.ReplaceRuntime();
        await lab.ReopenAsync();
        await Wait.UntilAsync(() => ProcessImage.Identity($"/proc/{keeper}/exe") != program);
        await lab.Engine.Find(first.Id)!.Ended.WaitAsync(TimeSpan.FromMilliseconds(PatienceMs), Stop);
        Assert.Equal(ContainerState.Running, lab.Engine.Find(second.Id)!.State);
        using (var process = Processes.OpenPidFd(keeper))
            Processes.Signal(process, Signals.Kill);
        // The times of the leases were lost with the killed keeper. No engine renews them, so the next keeper soon
        // kills the container.
        await lab.Engine.Find(second.Id)!.Ended.WaitAsync(TimeSpan.FromMilliseconds(PatienceMs / 2), Stop);
    }

    private static async Task<Container> StartAsync(EngineLab lab, int leaseMs = LeaseMs)
    {
        var container = lab.Engine.Create(lab.Shell("sleep 1000"));
        await lab.Engine.StartAsync(container, new ContainerLease(leaseMs, BootClock.NowMs));
        return container;
    }
}
