using Xunit;

namespace Orchestrator.Integration;

[Slow(Part.Cluster)]
public sealed class ImageUpdateTests(Lab lab) : LabTest
{
    [Fact]
    public async Task A_failed_update_is_rolled_back_and_its_snapshot_brings_the_data_back() =>
        lab.Report((await TestCommands.RunAsync(
            Path.Combine(SourceTree.Root, "integration/standby/update.sh"), [lab.Directory, Lab.ImageFile("busybox")],
            new Dictionary<string, string> { ["ORC_BIN"] = SourceTree.Programs })).Succeeded());
}
