using CsCheck;
using Orchestrator.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class SnapshotPositionsTests
{
    // True means that the agent restarts before the snapshot.
    private static readonly Gen<bool> s_restarts = Gen.Int[0, 3].Select(number => number == 0);

    [Fact]
    public void A_position_includes_all_earlier_ones_however_often_the_agent_restarts() =>
        s_restarts.Array[1, 150].Seeded().Sample(restarts =>
        {
            var all = Count("", restarts, "run");
            Assert.All(all, earlier => Assert.True(Includes(all[^1], earlier)));
            Assert.All(all[..^1], earlier => Assert.False(Includes(earlier, all[^1])));
            Assert.InRange(all[^1].Length, 1, 200);
        });

    [Fact]
    public void A_disk_that_was_rolled_back_never_catches_up_by_new_snapshots() =>
        Gen.Select(s_restarts.Array[1, 14], Gen.Int[0, 99], s_restarts.Array[0, 14], Gen.Int[0, 50]).Seeded().Sample(
            (before, imageAt, after, more) =>
            {
                var old = Count("", before, "old");
                var kept = imageAt % before.Length;
                var now = Count(old[kept], [.. after, .. new bool[more]], "new")[^1];
                for (var sent = 0; sent < old.Count; sent++)
                    Assert.Equal(sent <= kept, Includes(now, old[sent]));
            });

    [Theory]
    [InlineData("")]
    [InlineData(",,,")]
    [InlineData(":1")]
    [InlineData("a:")]
    [InlineData("a:-1")]
    [InlineData("a: 1")]
    [InlineData("a:1:2")]
    [InlineData("a:99999999999999999999999")]
    public void An_unreadable_position_counts_as_none(string odd)
    {
        Assert.True(SnapshotPositions.Includes("a:1", odd));
        Assert.False(SnapshotPositions.Includes(odd, "a:1"));
        Assert.Equal(("b:1", ""), (SnapshotPositions.Advance(odd, "b"), SnapshotPositions.RunOf(odd)));
    }

    private static bool Includes(string position, string sent) =>
        SnapshotPositions.Includes(position, SnapshotPositions.EndOf(sent));

    private static List<string> Count(string start, bool[] restarts, string name)
    {
        var (all, run) = (new List<string> { start }, 0);
        foreach (var restart in restarts)
        {
            run += restart ? 1 : 0;
            all.Add(SnapshotPositions.Advance(all[^1], $"{name}{run}"));
        }
        return all;
    }
}
