using Orchestrator.Simulation.Bugs;
using Orchestrator.Simulation.Running;
using Xunit;

namespace Orchestrator.Simulation;

/// <summary>Each planted bug must make a seed fail. Otherwise the simulator would not find real bugs of this kind
/// either.</summary>
public sealed class PlantedBugTests
{
    private const int Seeds = 200;

    public static TheoryData<string> Bugs => [.. PlantedBugs.All.Select(bug => bug.Name)];

    [Theory]
    [MemberData(nameof(Bugs))]
    [AfterGate]
    public void A_planted_bug_is_found_by_its_invariant(string name)
    {
        var bug = PlantedBugs.Named(name);
        var found = Search(bug, 1) ?? Search(bug, Seeds);
        Assert.NotNull(found);
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {found.Seed}: {found.Failure}");
        Assert.Contains($"{bug.Finder}: ", found.Failure, StringComparison.Ordinal);
    }

    private static Outcome? Search(PlantedBug bug, int seeds) =>
        Sweep.Of(bug.Seed, seeds, bug.Rules, stopsAtFailure: true).FirstOrDefault(o => o.Failure is not null);
}
