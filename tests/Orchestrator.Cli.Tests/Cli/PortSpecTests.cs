using Google.Protobuf;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class PortSpecTests
{
    private static readonly PortSpec s_phone = new() { Target = 5060, Published = 5061, Protocol = Protocol.Sctp };

    [Fact]
    public void The_published_port_does_not_depend_on_the_order_of_writing()
    {
        Assert.Equal(s_phone, new PortSpec { Protocol = Protocol.Sctp, Published = 5061, Target = 5060 });
        var changed = s_phone.Clone();
        changed.Protocol = Protocol.Udp;
        Assert.Equal(new PortSpec { Target = 5060, Published = 5061, Protocol = Protocol.Udp }, changed);
    }

    [Fact]
    public void Json_has_one_field_for_the_published_port()
    {
        var spec = new ServiceSpec { Ports = { s_phone, new PortSpec { Target = 80, Published = 8080 } } };
        var json = JsonOutput.Of(spec)["ports"]!;
        Assert.Equal((5061, "SCTP"), ((int)json[0]!["published"]!, (string?)json[0]!["protocol"]));
        Assert.Equal((8080, "TCP"), ((int)json[1]!["published"]!, (string?)json[1]!["protocol"]));
        Assert.Null(json[0]!["publishedSctp"]);
    }
}
