using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Linux;

public sealed class IdleMemoryTests
{
    private const long Megabyte = 1 << 20;

    [Fact]
    public void Memory_is_returned_once_after_the_start_and_after_each_busy_time()
    {
        var memory = new IdleMemory();
        long[] allocated = [20, 21, 22, 200, 400, 401, 402];

        var returns = allocated.Where(total => memory.IsDue(total * Megabyte, heapBytes: 10 * Megabyte)).ToList();

        Assert.Equal([21L, 401L], returns);
    }

    [Fact]
    public void An_idle_process_does_not_fill_the_young_generation_of_a_short_busy_time()
    {
        var memory = new IdleMemory();
        Assert.True(memory.IsDue(Megabyte, heapBytes: Megabyte));

        Assert.False(memory.IsDue(3 * Megabyte, heapBytes: Megabyte, youngBytes: 2 * Megabyte));
        Assert.True(memory.IsDue(6 * Megabyte, heapBytes: Megabyte, youngBytes: 5 * Megabyte));
    }

    [Fact]
    public void A_process_with_steady_light_work_returns_memory_once_after_a_busy_time()
    {
        var memory = new IdleMemory();
        long[] allocated = [200, 210, 220, 230, 240, 250, 260, 400, 410, 420];

        var returns = allocated.Where(total => memory.IsDue(total * Megabyte, heapBytes: 10 * Megabyte)).ToList();

        Assert.Equal([210L, 410L], returns);
    }

    [Fact]
    public void A_process_with_a_large_heap_is_not_paused()
    {
        var memory = new IdleMemory();

        Assert.False(memory.IsDue(900 * Megabyte, heapBytes: 300 * Megabyte));
        Assert.False(memory.IsDue(901 * Megabyte, heapBytes: 300 * Megabyte));
    }
}
