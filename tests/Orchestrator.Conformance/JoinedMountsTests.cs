using Xunit;
using static Orchestrator.Conformance.Configs;

namespace Orchestrator.Conformance;

/// <summary>
/// Runs alone, because a new namespace copies the mounts of other tests, and loses them when those tests remove their
/// directories.
/// </summary>
[CollectionDefinition(nameof(JoinedMountsTests), DisableParallelization = true)]
[Collection(nameof(JoinedMountsTests))]
public sealed class JoinedMountsTests
{
    [Fact]
    public void The_mounts_of_another_are_joined_without_adding_to_them()
    {
        using var bundle = new Bundle();
        using var other = new Holder("--mount");
        var config = All(Namespace("mount", other.Path("mnt")),
            c => c with { Mounts = [], Linux = c.Linux with { MaskedPaths = [], ReadonlyPaths = [] } });
        var before = File.ReadAllText($"/proc/{other.Pid}/mountinfo");
        bundle.Keep("sleep 1000", config);
        Assert.Equal("busybox\n", bundle.Exec(bundle.LastId, "readlink", "/bin/sh").Output);
        Assert.Equal(before, File.ReadAllText($"/proc/{other.Pid}/mountinfo"));
        Assert.Contains("mounts:", bundle.Run("true", Namespace("mount", other.Path("mnt"))).Error);
    }
}
