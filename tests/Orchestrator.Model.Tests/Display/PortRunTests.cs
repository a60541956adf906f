using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Display;

public sealed class PortRunTests
{
    [Fact]
    public void Neighbouring_ports_are_shown_as_a_range()
    {
        var ports = Enumerable.Range(10_000, 10_001).Append(5060)
            .Select(port => new PortSpec { Protocol = Protocol.Udp, Published = port, Target = port });

        Assert.Equal("10000-20000->10000-20000/udp, 5060->5060/udp", Orchestrator.Display.Text.Ports(ports, []));
    }
}
