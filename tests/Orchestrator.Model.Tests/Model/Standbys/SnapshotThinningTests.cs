using CsCheck;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class SnapshotThinningTests
{
    private const long KeepMs = StandbySpecs.DayMs;

    [Fact]
    public void Each_past_time_keeps_a_snapshot_with_all_writes_up_to_one_step_before_it() =>
        Gen.OneOf(Gen.Long[1, 4000], Gen.Long[1, 100_000], Gen.Long[1, 5_000_000]).List[1, 200].Seeded().Sample(gaps =>
        {
            var (made, kept) = Run(gaps);
            foreach (var askedMs in made.Select(atMs => atMs - 1).Where(atMs => made[^1] - atMs < KeepMs / 2))
                Assert.True(kept.LastOrDefault(atMs => atMs <= askedMs) >= made.LastOrDefault(atMs =>
                    atMs <= askedMs - SnapshotThinning.StepMs(2 * (made[^1] - askedMs))));
        });

    [Fact]
    public void A_busy_volume_keeps_few_snapshots() =>
        Assert.InRange(Run(Enumerable.Repeat(5000L, 20_000)).Kept.Count, 120, 150);

    private static (List<long> Made, List<long> Kept) Run(IEnumerable<long> gaps)
    {
        List<long> made = [], kept = [];
        foreach (var gap in gaps)
        {
            var nowMs = made.LastOrDefault() + gap;
            made.Add(nowMs);
            kept.Add(nowMs);
            kept = [.. kept.Where((at, i) => at == nowMs || SnapshotThinning.Stays(at, kept[i + 1], nowMs, KeepMs))];
        }
        return (made, kept);
    }
}
