using Orchestrator.Simulation.Faults;

namespace Orchestrator.Simulation.Running;

/// <summary>Shares the new seeds of a search among all stories.</summary>
internal static class Stories
{
    /// <summary>The first seed of each story, and its share of a search. Long stories have a small one.</summary>
    public static IReadOnlyList<(ulong FirstSeed, int Share)> All { get; } =
    [
        (0, 20), (StandbyStory.FirstSeed, 4), (LeaseStory.FirstSeed, 4), (DataStory.FirstSeed, 2),
        (DataStory.FirstSeedWithMoves, 2), (SleepStory.FirstSeed, 4), (ChangeStory.FirstSeed, 8),
        (ReleaseStory.FirstSeed, 3), (ReleaseStory.FirstSeedWithDefaults, 3), (NodeStory.FirstSeed, 4),
        (MoveStory.FirstSeed, 2), (SizeStory.FirstSeed, 2), (LossStory.FirstSeed, 4), (SharedStory.FirstSeed, 2),
    ];

    /// <summary>Returns seeds of all stories. The same offset gives the same seeds again.</summary>
    public static IReadOnlyList<ulong> Mix(ulong offset, int count)
    {
        var turns = All.SelectMany(story => Enumerable.Range(0, story.Share), (story, turn) => (story, turn))
            .OrderBy(each => each.turn).ToList();
        return [.. Enumerable.Range(0, count).Select(index =>
        {
            var (story, turn) = turns[index % turns.Count];
            return story.FirstSeed + offset + (ulong)((index / turns.Count * story.Share) + turn);
        })];
    }
}
