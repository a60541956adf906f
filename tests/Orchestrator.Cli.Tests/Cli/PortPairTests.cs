using Orchestrator.Cli;
using Orchestrator.Cli.Forwarding;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class PortPairTests
{
    [Theory]
    [InlineData("80", 80, 80)]
    [InlineData("8080:80", 8080, 80)]
    [InlineData(":80", 0, 80)]
    [InlineData("0:65535", 0, 65535)]
    public void A_port_is_read(string text, int local, int remote) =>
        Assert.Equal(new(local, remote), PortPair.Parse(text));

    [Theory]
    [InlineData("0")]
    [InlineData("80:")]
    [InlineData("65536")]
    [InlineData("1:2:3")]
    [InlineData("53/udp")]
    public void Another_form_is_refused_with_its_value(string text) =>
        Assert.Contains($"\"{text}\"", Assert.Throws<RefusedException>(() => PortPair.Parse(text)).Message);
}
