using Orchestrator.Compose.Loading;
using Orchestrator.Model.Routes;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class PortClientTests
{
    private const string Option = "{ driver_opts: { com.docker.network.bridge.host_binding_ipv4: ADDRESS } }";

    [Theory]
    [InlineData("'80:80'", "all")]
    [InlineData("'0.0.0.0:80:80'", "0.0.0.0/0")]
    [InlineData("'[::]:80:80'", "0:0:0:0:0:0:0:0/0")]
    [InlineData("{ target: 80, published: 80, host_ip: '::0' }", "0:0:0:0:0:0:0:0/0")]
    [InlineData("'0.0.0.0:80:80/udp', '[::]:80:80/udp'", "all")]
    [InlineData("{ target: 80, published: 80, x-orc-allow: 10.1.2.3/8 }", "10.0.0.0/8")]
    [InlineData("{ target: 80, published: 80, host_ip: 0.0.0.0, x-orc-allow: [10.0.0.1, '::1'] }", "10.0.0.1/32")]
    public void A_port_has_the_clients_of_its_family_and_its_list(string ports, string clients)
    {
        var port = Assert.Single(Load(ports).Spec!.Services[0].Ports);

        Assert.Equal(clients, PortGuards.ClientsOf(port) is { } blocks ? string.Join(' ', blocks) : "all");
    }

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("'::'", "::")]
    [InlineData("0.0.0.0", "")]
    public void A_network_gives_its_address_to_the_ports_that_have_none(string option, string address)
    {
        var result = Load("'80:80', '10.0.0.1:81:80', '0.0.0.0:82:80', '[::]:82:80'", option);

        Assert.Empty(result.Warnings);
        Assert.Equal([address, "10.0.0.1", ""], result.Spec!.Services[0].Ports.Select(port => port.HostIp));
    }

    [Theory]
    [InlineData("{ target: 80, published: 80, x-orc-allow: [web] }", "0.0.0.0", "an address or a subnet")]
    [InlineData("{ target: 80, published: 80, x-orc-allow: [] }", "0.0.0.0", "allows nobody")]
    [InlineData("{ target: 80, x-orc-allow: 10.0.0.1 }", "0.0.0.0", "is not published")]
    [InlineData("'[::]:53:53/udp'", "0.0.0.0", "enable_ipv6")]
    [InlineData("'0.0.0.0:80:80', '[::]:80:81'", "0.0.0.0", "already published")]
    [InlineData("'10.0.0.1:80:80', { target: 80, published: 80, host_ip: 10.0.0.2, x-orc-allow: 10.0.0.3 }", "0.0.0.0",
        "already published")]
    [InlineData("'80:80'", "localhost", "host_binding_ipv4")]
    public void A_limit_that_cannot_work_is_refused(string ports, string option, string reason) =>
        Assert.Contains(reason, $"{Assert.Single(Load(ports, option).Errors)}", StringComparison.Ordinal);

    [Fact]
    public void A_list_is_refused_on_the_network_of_the_node()
    {
        var files = ComposeFiles.Of(("compose.yaml", """
            services:
              web: { image: web, network_mode: host, ports: [{ target: 80, published: 80, x-orc-allow: 10.0.0.1 }] }
            """));

        Assert.Contains("cannot work", $"{Assert.Single(files.Load().Errors)}", StringComparison.Ordinal);
    }

    private static ComposeResult Load(string ports, string option = "0.0.0.0") => ComposeFiles.Of(("compose.yaml", $$"""
        services: { web: { image: web, ports: [{{ports}}] } }
        networks: { default: {{Option.Replace("ADDRESS", option, StringComparison.Ordinal)}} }
        """)).Load();
}
