using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>Data that a reboot deletes causes a warning.</summary>
public sealed class FleetingPathTests
{
    private readonly Answering _nodes = new();

    [Theory]
    [InlineData("/tmp/shop/data", "/data", true)]
    [InlineData("/tmp/shop/data", "/tmp/data", true)]
    [InlineData("//var/./tmp/db", "/data", true)]
    [InlineData("/run/db", "/data", true)]
    [InlineData("/dev/shm/db", "/data", true)]
    [InlineData("/tmp", "/data", true)]
    [InlineData("/tmp", "/tmp", false)]
    [InlineData("/tmpfiles/db", "/data", false)]
    [InlineData("/run/dbus", "/var/run/dbus", false)]
    [InlineData("/var/run/docker.sock", "/docker.sock", false)]
    public void Only_writable_data_counts(string source, string target, bool warns)
    {
        var mount = new MountSpec { Type = MountType.Bind, Source = source, Target = target };

        Assert.Equal(warns, Warnings(mount).Count == 1);
        Assert.Empty(Warnings(new MountSpec(mount) { ReadOnly = true }));
    }

    [Fact]
    public void A_node_knows_its_own_file_systems()
    {
        _nodes.Say("b", "/mnt/fast/db", NodePath.PathAbsent, new PathFacts { Fleeting = "/mnt/fast" });

        var warnings = Warnings(new MountSpec { Type = MountType.Bind, Source = "/mnt/fast/db", Target = "/data" });

        Assert.Contains("b does not keep /mnt/fast; use a named", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_volume_that_binds_such_a_path_counts() => Assert.Single(Warnings(
        new MountSpec { Source = "db", Target = "/data", DriverOptions = { ["o"] = "bind", ["device"] = "/tmp/db" } }));

    private List<string> Warnings(MountSpec mount)
    {
        var stack = Specs.Stack("shop", Specs.Service("db").With(spec => spec.Container.Mounts.Add(mount)));
        return [.. FleetingPaths.Warnings(_nodes.Cluster.State, stack, _nodes.Answers)];
    }
}
