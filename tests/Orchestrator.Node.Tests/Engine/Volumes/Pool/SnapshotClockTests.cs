using Orchestrator.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Engine.Volumes.Pool;

public sealed class SnapshotClockTests : IDisposable
{
    private const long ClusterMs = 1_800_000_000_000;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-clock-");
    private readonly ManualTime _machine = new();

    private string Saved => Path.Combine(_directory.FullName, ".clock");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void Neither_a_step_of_the_machine_nor_a_restart_changes_the_time()
    {
        var clock = Open();
        clock.Set(ClusterMs);
        _machine.Wrong = TimeSpan.FromHours(3);
        _machine.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(ClusterMs + 5000, clock.NowMs);

        clock.Save();
        _machine.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(ClusterMs + 10_000, Open().NowMs);
    }

    [Fact]
    public void After_a_step_back_the_times_stay_in_order_and_catch_up()
    {
        var (clock, newestMs) = (Open(), ClusterMs + 60_000);
        clock.Set(ClusterMs);

        for (var round = 0; round < 62; round++)
        {
            _machine.Advance(TimeSpan.FromSeconds(2));
            var nextMs = clock.Next("data", newestMs);
            Assert.InRange(nextMs - newestMs, round == 0 ? 1 : 900, 2000);
            newestMs = nextMs;
        }

        Assert.Equal(clock.NowMs, newestMs);
    }

    [Theory]
    [InlineData("")]
    [InlineData("soon")]
    [InlineData("9223372036854775807")]
    public void A_damaged_file_leaves_the_time_of_the_machine(string text)
    {
        File.WriteAllText(Saved, text);

        Assert.Equal(_machine.GetUtcNow().ToUnixTimeMilliseconds(), Open().NowMs);
    }

    private SnapshotClock Open() => new(Saved, _machine);
}
