using Xunit;

namespace Orchestrator.Tests.Engine.Volumes;

/// <summary>A power failure loses everything that was not flushed. So the order of the system calls decides whether a
/// volume can be lost.</summary>
[AfterGate]
public sealed class PowerFailureTests
{
    [Fact]
    public async Task A_volume_that_arrives_is_on_the_disk_under_its_name_before_the_old_one_is_deleted()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        var test = $"{typeof(VolumeStoreTests).FullName}.{nameof(VolumeStoreTests.A_volume_arrives_as_it_was_and_takes_its_place_only_when_it_is_said_to_be_the_one)}";
        var calls = await SystemCallTrace.OfTestAsync(test);
        calls.Find("syncfs", ".arriving>");
        calls.Find("rename", ".arrived\"");
        calls.Find("fsync", "/volumes>");
        calls.Find("rename", ".arrived\"", "/to\"");
        calls.Find("fsync", "/volumes>");
        calls.Find("unlink", ".removed/");
    }
}
