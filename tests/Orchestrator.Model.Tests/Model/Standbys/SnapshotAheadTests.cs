using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Xunit;

namespace Orchestrator.Tests.Model.Standbys;

public sealed class SnapshotAheadTests
{
    [Theory]
    [InlineData("", 1000, false)]
    [InlineData("", 300_000, true)]
    [InlineData("unsent", 300_000, false)]
    public void Only_a_regular_snapshot_from_the_future_spoils_a_choice_by_time(string kind, long atMs, bool spoils) =>
        Assert.Equal(spoils, SnapshotChoice.IsAhead(new KeptSnapshot { Kind = kind, AtMs = atMs }, nowMs: 0));
}
