using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class ContainerUpdateTests
{
    private const long Mebibyte = 1 << 20;

    private readonly LocalSpec _spec = new()
    {
        Container = new ContainerSpec(),
        Limits = new Resources { MemoryBytes = 64 * Mebibyte, MemorySwapBytes = 128 * Mebibyte, Pids = 10 },
        Restart = new LocalRestart { Policy = LocalRestartPolicy.Always },
    };

    [Fact]
    public void Fields_that_are_not_set_stay()
    {
        ContainerUpdate.Apply(new UpdateLocalRequest { Pids = 0, CpuShares = 5 }, _spec);
        Assert.Equal((0, 5), (_spec.Limits.Pids, _spec.Limits.CpuShares));
        Assert.Equal(128 * Mebibyte, _spec.Limits.MemorySwapBytes);
        Assert.Equal(LocalRestartPolicy.Always, _spec.Restart.Policy);
    }

    [Fact]
    public void Without_a_limit_on_memory_there_is_none_on_swap()
    {
        ContainerUpdate.Apply(new UpdateLocalRequest { MemoryBytes = 0 }, _spec);
        Assert.Equal((0, 0), (_spec.Limits.MemoryBytes, _spec.Limits.MemorySwapBytes));
    }

    [Fact]
    public void Limits_that_contradict_each_other_are_refused() =>
        Assert.Contains("cannot be less than --memory", Assert.Throws<LocalRefusal>(
            () => ContainerUpdate.Apply(new UpdateLocalRequest { MemorySwapBytes = 7 * Mebibyte }, _spec)).Message,
            StringComparison.Ordinal);
}
