using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class UpgradeObstaclesTests
{
    [Theory]
    [InlineData("0.6.0", 7, true)]
    [InlineData("0.7.0", 7, false)]
    [InlineData("0.7.0", 8, true)]
    [InlineData("0.8.0", 8, false)]
    [InlineData("0.1.0", FormatLevel.Newest, true)]
    public void A_release_must_know_the_format_of_the_cluster(string version, int level, bool isRefused) =>
        Assert.Equal(isRefused, UpgradeObstacles.OfFormat(version, level).Any());

    private const long Room = 100 << 20, Archive = 10 << 20;

    [Fact]
    public void A_machine_with_enough_room_has_none() => Assert.Empty(Of(Programs()));

    [Fact]
    public void Full_disks_and_other_upgrades_are_named_with_the_machine()
    {
        var full = Programs();
        (full.FreeBytes, full.FreeProgramBytes) = (1 << 20, 1 << 20);
        Assert.Equal(2, Of(full).Count(o => o.StartsWith("host1: ", StringComparison.Ordinal)));
        var busy = Programs();
        busy.Trial = new() { Phase = TrialPhase.TrialRuns };
        Assert.Contains("another upgrade", Assert.Single(Of(busy)), StringComparison.Ordinal);
        var unknown = Programs();
        unknown.Obstacle = "no systemd";
        Assert.Equal(["host1: no systemd"], Of(unknown));
    }

    private static MachinePrograms Programs() =>
        new() { Directory = "/usr/bin", FreeBytes = Room, FreeProgramBytes = Room };

    private static List<string> Of(MachinePrograms programs) =>
        [.. UpgradeObstacles.Of([new([new("s1", "host1", UpgradeRole.Server, programs)])], Archive)];
}
