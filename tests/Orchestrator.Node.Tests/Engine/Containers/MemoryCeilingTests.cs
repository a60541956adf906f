using Orchestrator.Agent;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux.Cgroups;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

public sealed class MemoryCeilingTests
{
    private const long MiB = 1 << 20;

    [Theory]
    [InlineData(0, null, 3800)]
    [InlineData(1000, null, 3800)]
    [InlineData(0, 500L, 3500)]
    [InlineData(1000, 500L, 500)]
    [InlineData(9000, 500L, 3500)]
    [InlineData(0, 0L, 0)]
    public void The_ceiling_leaves_the_reserve_to_the_machine(long memory, long? reserved, long ceiling)
    {
        var options = new AgentOptions
        {
            DataDirectory = "", RunDirectory = "", RuntimePath = "", Hostname = "",
            MemoryBytes = memory * MiB, ReservedMemoryBytes = reserved * MiB,
        };

        Assert.Equal(ceiling * MiB, Machine.Ceiling(options, 4000 * MiB));
    }

    [Fact]
    public async Task A_container_without_a_limit_is_killed_at_the_ceiling_and_its_keeper_lives_on()
    {
        await using var lab = await EngineLab.OpenAsync();
        var quiet = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        Assert.Null(MemoryCeiling.Ensure(CgroupLayout.Read(), lab.Engine.CgroupPath, 64 * MiB));

        var (exit, _) = await lab.RunAsync(lab.Shell("exec dd if=/dev/zero of=/dev/null bs=1000M count=1"));

        Assert.Equal(137, exit.ExitCode);
        Assert.Equal(ContainerState.Running, quiet.State);
    }
}
