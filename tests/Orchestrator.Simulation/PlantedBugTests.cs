using Orchestrator.Simulation.Bugs;
using Orchestrator.Simulation.Running;
using Xunit;

namespace Orchestrator.Simulation;

/// <summary>Each planted bug must make a seed fail. Otherwise the simulator would not find real bugs of this kind
/// either.</summary>
public sealed class PlantedBugTests
{
    private const int Seeds = 200;

    // The search for a rare bug begins at the seed that has found it. If a change moves the bug, the search goes on.
    private static readonly Dictionary<string, ulong> s_foundBy = new()
    {
        ["replicas of lost nodes are not replaced"] = 105,
        ["late reports are accepted"] = 102,
        ["an acknowledged change is dropped"] = 102,
        ["changes of an old term are accepted"] = 10,
        ["endpoints include the unhealthy"] = 101,
        ["endpoints include those that are not ready"] = 5,
        ["a new leader expects nobody"] = 110,
        ["what a wiped machine lost is not noticed"] = 118,
        ["what has ended is started again"] = 23,
        ["a late report takes the health back"] = 102,
        ["where volumes are is forgotten"] = 102,
        ["a new version gets the traffic too soon"] = 102,
        ["a silent node's stable replicas are given up too early"] = 73,
        ["an update does not wait for the image"] = 107,
        ["a run begins beside the one that it replaces"] = 108,
        ["a replica uses a volume together with the one before it"] = 123,
        ["the end of a container wakes nobody"] = 102,
        ["a cut-off node does not stop its stable replicas"] = 23,
    };

    public static TheoryData<string> Bugs => [.. PlantedBugs.All.Keys];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_planted_bug_is_found(string bug)
    {
        var found = Sweep.Of(s_foundBy.GetValueOrDefault(bug, 1ul), Seeds, PlantedBugs.All[bug], stopsAtFailure: true)
            .FirstOrDefault(o => o.Failure is not null);
        Assert.NotNull(found);
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {found.Seed}: {found.Failure}");
    }
}
