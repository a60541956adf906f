using Orchestrator.Engine.Stats;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class ContainerStatsTests
{
    private static readonly ContainerUsage s_usage = new(
        CpuNs: 5, MemoryBytes: 10, MemoryLimitBytes: 0, ReceivedBytes: 20, SentBytes: 30, ReadBytes: 40,
        WrittenBytes: 50, Pids: 2);

    [Fact]
    public void The_use_of_cores_is_measured_between_two_times()
    {
        var clock = new ManualTime();
        var meter = new CpuMeter(clock);
        Assert.Equal(0, meter.Percent("a", 1_000_000_000));
        clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(150, meter.Percent("a", 4_000_000_000));
        Assert.Equal(0, meter.Percent("b", 4_000_000_000));
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(0, meter.Percent("a", 4_000_000_000));
    }

    [Fact]
    public void A_container_without_a_limit_has_that_of_the_machine()
    {
        var stats = new LocalStats();
        ContainerStats.Add(stats, s_usage, cpuPercent: 1.5, machineBytes: 1000, ownNetwork: true);
        Assert.Equal((10, 1000), (stats.MemoryBytes, stats.MemoryLimitBytes));
        Assert.Equal((20, 30), (stats.NetworkReceivedBytes, stats.NetworkSentBytes));
        ContainerStats.Add(stats, s_usage with { MemoryLimitBytes = 100 }, 0, machineBytes: 1000, ownNetwork: true);
        Assert.Equal(100, stats.MemoryLimitBytes);
    }

    [Fact]
    public void The_traffic_of_the_machine_is_not_that_of_a_container()
    {
        var stats = new LocalStats();
        ContainerStats.Add(stats, s_usage, cpuPercent: 0, machineBytes: 1000, ownNetwork: false);
        Assert.Equal((0, 0), (stats.NetworkReceivedBytes, stats.NetworkSentBytes));
        Assert.Equal((40, 50, 2), (stats.ReadBytes, stats.WrittenBytes, stats.Pids));
    }
}
