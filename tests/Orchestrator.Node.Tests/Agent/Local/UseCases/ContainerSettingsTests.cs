using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class ContainerSettingsTests
{
    private static readonly ImageConfig s_image = new()
    {
        Architecture = "amd64",
        Os = "linux",
        RootFs = new RootFs { DiffIds = [] },
        Execution = new ExecutionParameters
        {
            Entrypoint = ["serve"],
            Cmd = ["--all"],
            Env = ["A=1", "B=2"],
            User = "web",
            Labels = new() { ["tier"] = "1" },
        },
    };

    [Fact]
    public void Settings_of_the_container_have_priority_over_those_of_its_image()
    {
        var settings = ContainerSettings.Of(new LocalSpec
        {
            Container = new ContainerSpec
            {
                Command = { "--one" },
                Environment = { ["B"] = "3", ["C"] = "4" },
                WorkingDir = "/srv",
                Labels = { ["tier"] = "2" },
                Mounts =
                {
                    new MountSpec { Type = MountType.Volume, Target = "/data" },
                    new MountSpec { Type = MountType.Volume, Source = "named", Target = "/named" },
                },
                Healthcheck = new Healthcheck { Test = { "CMD", "check" }, IntervalMs = 5 },
            },
            Ports = { new PortSpec { Target = 53, Protocol = Protocol.Udp } },
        }, s_image);
        Assert.Equal(["serve"], settings.Entrypoint);
        Assert.Equal(["--one"], settings.Cmd);
        Assert.Equal(["A=1", "B=3", "C=4"], settings.Env);
        Assert.Equal(("web", "/srv", "2"), (settings.User, settings.WorkingDir, settings.Labels!["tier"]));
        Assert.Equal(["53/udp"], settings.ExposedPorts!.Keys);
        Assert.Equal(["/data"], settings.Volumes!.Keys);
        Assert.Equal(5_000_000, settings.Healthcheck!.Interval);
    }

    [Fact]
    public void An_entrypoint_of_the_container_removes_the_command_of_its_image()
    {
        var spec = new ContainerSpec { Entrypoint = { "other" }, EntrypointSet = true };
        var settings = ContainerSettings.Of(new LocalSpec { Container = spec }, s_image);
        Assert.Equal(["other"], settings.Entrypoint);
        Assert.Null(settings.Cmd);
        Assert.Equal(["--all"], ContainerSettings.Of(new LocalSpec { Container = new ContainerSpec() }, s_image).Cmd);
    }
}
