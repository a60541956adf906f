using Xunit;

namespace Orchestrator.Integration;

public sealed class StandbyTests(Lab lab) : LabTest
{
    [Fact]
    public Task Volumes_keep_their_data_through_a_new_standby_a_drain_and_a_restore() => RunAsync(lab, "short.sh");

    internal static async Task RunAsync(Lab lab, string script) => lab.Report((await TestCommands.RunAsync(
        Path.Combine(SourceTree.Root, "integration/standby", script), [lab.Directory],
        new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs })).Succeeded());
}
