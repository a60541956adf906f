using Xunit;

namespace Orchestrator.Durability;

/// <summary>Repeats the kills on disks with slow flushes. These tests mostly wait, so they run beside the
/// others.</summary>
[Collection("slow disks")]
[Slow(Part.Store)]
public sealed class SlowDiskTests(ITestOutputHelper output)
{
    private const int FlushDelayUs = 5000;

    [Theory]
    [InlineData(16)]
    [InlineData(64)]
    public Task No_acknowledged_change_is_lost(int writers) =>
        KillMatrixTests.RunAsync(output, writers, FlushDelayUs, KillMatrixTests.Rounds);
}
