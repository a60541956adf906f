using System.Text.Json.Nodes;
using Google.Protobuf;
using Orchestrator.Display;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Display;

public sealed class DockerJsonTests
{
    [Fact]
    public void A_container_has_the_fields_that_scripts_read()
    {
        var json = DockerJson.Of(new LocalContainer
        {
            Id = "c1",
            Name = "web",
            State = LocalState.LocalPaused,
            Health = LocalHealth.Healthy,
            Command = { "nginx", "-g", "x" },
            Address = "172.20.0.2",
            Spec = new LocalSpec
            {
                Container = new ContainerSpec { Image = "nginx:1", Labels = { ["tier"] = "front" } },
                Restart = new LocalRestart { Policy = LocalRestartPolicy.OnFailed, Attempts = 3 },
            },
            Ports = { new PortSpec { Published = 8080, Target = 80 } },
            Mounts = { new LocalMount { Type = MountType.Volume, Name = "data", Target = "/data" } },
        });
        Assert.Equal("paused", At(json, "State", "Status"));
        Assert.Equal("true", At(json, "State", "Running"));
        Assert.Equal("healthy", At(json, "State", "Health", "Status"));
        Assert.Equal("0001-01-01T00:00:00Z", At(json, "State", "StartedAt"));
        Assert.Equal("nginx", At(json, "Path"));
        Assert.Equal("""["-g","x"]""", json["Args"]!.ToJsonString());
        Assert.Equal("on-failure", At(json, "HostConfig", "RestartPolicy", "Name"));
        Assert.Equal("67108864", At(json, "HostConfig", "ShmSize"));
        Assert.Equal("front", At(json, "Config", "Labels", "tier"));
        Assert.Equal("172.20.0.2", At(json, "NetworkSettings", "Networks", "bridge", "IPAddress"));
        Assert.Equal("""[{"HostIp":"0.0.0.0","HostPort":"8080"}]""",
            json["NetworkSettings"]!["Ports"]!["80/tcp"]!.ToJsonString());
        Assert.Equal("""[{"Type":"volume","Name":"data","Source":"","Destination":"/data","RW":true}]""",
            json["Mounts"]!.ToJsonString());
    }

    [Fact]
    public void An_image_shows_its_own_configuration()
    {
        var json = DockerJson.Of(new LocalImage
        {
            Digest = "sha256:aa",
            References = { "docker.io/library/web:1" },
            CreatedMs = 1500,
            Config = ByteString.CopyFromUtf8("""{"config":{"Cmd":["sh"]},"rootfs":{"type":"layers"}}"""),
        });
        Assert.Equal("1970-01-01T00:00:01.500Z", At(json, "Created"));
        Assert.Equal("""{"Cmd":["sh"]}""", json["Config"]!.ToJsonString());
        Assert.Equal("layers", At(json, "RootFS", "type"));
    }

    [Fact]
    public void A_volume_names_its_users()
    {
        var json = DockerJson.Of(new LocalVolume { Name = "data", Path = "/v/data", UsedBy = { "web" } });
        Assert.Equal("/v/data", At(json, "Mountpoint"));
        Assert.Equal("""["web"]""", json["UsedBy"]!.ToJsonString());
    }

    private static string At(JsonObject json, params string[] path) =>
        path.Aggregate((JsonNode)json, (node, name) => node[name]!).ToString();
}
